/**
 * The gRPC admin API of a node: translates requests for {@code io.quorate.admin.service}, and its
 * results into the generated {@code io.quorate.admin.v1}. Only the node depends on it.
 */
@NullMarked
package io.quorate.admin.grpc;

import org.jspecify.annotations.NullMarked;
