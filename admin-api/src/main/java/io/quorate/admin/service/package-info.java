/**
 * What administrators can see and do, for the gRPC API and the HTTP API alike; {@code Services}
 * holds all of it. Results are records or messages of {@code io.quorate.admin.v1}, and refusals are
 * {@code RefusedException}s. Depends on {@code io.quorate.admin.definitions}, {@code
 * io.quorate.raftqueue.api} and the settings, and on no transport.
 */
@NullMarked
package io.quorate.admin.service;

import org.jspecify.annotations.NullMarked;
