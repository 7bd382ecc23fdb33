/**
 * Definitions in the JSON format of RabbitMQ: export, import, diff and apply, and changes of single
 * ones, for every transport. Depends on {@code io.quorate.raftqueue.api}, the messages of {@code
 * io.quorate.admin.v1} and Gson.
 */
@NullMarked
package io.quorate.admin.definitions;

import org.jspecify.annotations.NullMarked;
