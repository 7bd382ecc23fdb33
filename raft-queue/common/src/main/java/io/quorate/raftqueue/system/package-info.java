/**
 * What all modules need of the operating system: durable files, text files, printable text and free
 * ports. Depends on no other package.
 */
@NullMarked
package io.quorate.raftqueue.system;

import org.jspecify.annotations.NullMarked;
