/**
 * The HTTP API of a node, compatible with RabbitMQ's management API. {@code HttpApi} has the rules
 * for all endpoints. Each class {@code …Resource} has its routes, and the records of their replies.
 * It also serves the web console, whose sources are in {@code admin-api/console}. Depends on {@code
 * io.quorate.admin.service}, {@code io.quorate.admin.definitions}, {@code
 * io.quorate.raftqueue.api}, the settings and Vert.x Web. Only the node depends on it.
 */
@NullMarked
package io.quorate.admin.http;

import org.jspecify.annotations.NullMarked;
