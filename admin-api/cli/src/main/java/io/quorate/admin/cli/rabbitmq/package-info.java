/**
 * The commands of {@code rabbitmqctl} that provisioning scripts use, with RabbitMQ's output and
 * exit codes. They are a client of the HTTP API, whose replies have RabbitMQ's fields already. The
 * script {@code bin/rabbitmqctl} finds the node and runs them.
 */
package io.quorate.admin.cli.rabbitmq;
