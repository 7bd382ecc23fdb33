/**
 * The command line {@code quorate}, a client of the admin services. Depends on the generated {@code
 * io.quorate.admin.v1}, grpc-java and picocli, and not on the server.
 */
@NullMarked
package io.quorate.admin.cli;

import org.jspecify.annotations.NullMarked;
