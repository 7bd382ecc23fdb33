/**
 * The command line {@code quorate}, a client of the admin services. This package parses the line
 * and chooses the command, and the packages below it have the commands by subject. They depend on
 * the generated {@code io.quorate.admin.v1}, grpc-java and picocli, and not on the server.
 */
@NullMarked
package io.quorate.admin.cli;

import org.jspecify.annotations.NullMarked;
