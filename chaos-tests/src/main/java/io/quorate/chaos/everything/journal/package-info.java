/**
 * What the clients and operators of the workload {@code everything} sent and saw. Uses no other
 * package.
 */
package io.quorate.chaos.everything.journal;
