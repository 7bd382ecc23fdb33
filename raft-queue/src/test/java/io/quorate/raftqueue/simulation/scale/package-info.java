/**
 * Many nodes and many queues: the real replicas, leaders, clients and catalog on virtual time, with
 * a Raft that commits each proposal after a millisecond. It counts work and checks that resting
 * queues keep their timers; the simulation in the parent package checks safety under faults.
 */
package io.quorate.raftqueue.simulation.scale;
