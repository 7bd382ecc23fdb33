package io.quorate.chaos.everything;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Verb;
import java.io.IOException;
import java.net.ConnectException;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;

/**
 * Performs the actions of one virtual host that use AMQP 0-9-1. Its connections stay open, so that
 * it can still use a node that is cut off. Thread-safe.
 */
final class Application implements AutoCloseable {
  /** The user who publishes, and the password. */
  static final String PUBLISHER = "publisher";

  private static final Set<Verb> VERBS =
      EnumSet.of(
          Verb.DECLARE,
          Verb.DECLARE_TEMPORARY,
          Verb.DELETE,
          Verb.DECLARE_EXCHANGE,
          Verb.DELETE_EXCHANGE,
          Verb.BIND,
          Verb.UNBIND,
          Verb.PUBLISH,
          Verb.TAKE,
          Verb.PURGE);
  private static final Set<Integer> REFUSALS =
      Set.of(AMQP.NOT_FOUND, AMQP.ACCESS_REFUSED, AMQP.RESOURCE_LOCKED, AMQP.PRECONDITION_FAILED);
  private static final ExecutorService CONSUMERS = Executors.newCachedThreadPool(Daemons::thread);
  private static final int CONNECT_MS = 3_000;

  private final String vhost;
  private final Map<String, Connection> connections = new HashMap<>();

  Application(String vhost) {

    this.vhost = vhost;
  }

  static boolean canPerform(Action action) {
    return VERBS.contains(action.verb()) && !action.text("by").equals("http");
  }

  void perform(Attempt attempt) throws IOException, InterruptedException, TimeoutException {
    Verb verb = attempt.action.verb();
    Channel channel = open(attempt.node, verb == Verb.PUBLISH ? PUBLISHER : "guest");
    try {
      perform(attempt, channel);
    } catch (IOException e) {
      if (verb != Verb.PUBLISH
          && attempt.messages.isEmpty()
          && e.getCause() instanceof ShutdownSignalException signal
          && signal.getReason() instanceof AMQP.Channel.Close close
          && REFUSALS.contains(close.getReplyCode())) {
        throw new Attempt.RefusedException(close.getReplyText());
      }
      throw e;
    } finally {
      channel.abort();
    }
  }

  private static void perform(Attempt attempt, Channel channel)
      throws IOException, InterruptedException, TimeoutException {
    Action action = attempt.action;
    String target = action.target();
    boolean isExclusive = action.has("exclusive");
    switch (action.verb()) {
      case DECLARE -> channel.queueDeclare(target, true, false, false, action.details());
      case DECLARE_TEMPORARY ->
          channel.queueDeclare(target, !isExclusive, isExclusive, !isExclusive, Map.of());
      case DELETE -> channel.queueDelete(target);
      case DECLARE_EXCHANGE ->
          channel.exchangeDeclare(
              target, action.text("type"), true, false, action.table("arguments"));
      case DELETE_EXCHANGE -> channel.exchangeDelete(target);
      case BIND -> {
        if (target.startsWith(Action.EXCHANGE)) {
          channel.exchangeBind(target, action.text("source"), action.text("key"));
        } else {
          channel.queueBind(target, action.text("source"), action.text("key"));
        }
      }
      case UNBIND -> {
        if (target.startsWith(Action.EXCHANGE)) {
          channel.exchangeUnbind(target, action.text("source"), action.text("key"));
        } else {
          channel.queueUnbind(target, action.text("source"), action.text("key"));
        }
      }
      case PUBLISH -> new Publishing(attempt).run(channel);
      case TAKE -> new Taking(attempt, channel).run();
      case PURGE -> channel.queuePurge(target);
      default -> throw new IllegalArgumentException("no action of AMQP: " + action);
    }
  }

  private Channel open(Endpoint node, String user) throws ConnectException {
    try {
      return connection(node, user).createChannel();
    } catch (IOException | TimeoutException | ShutdownSignalException e) {
      throw new ConnectException(Performer.describe(e));
    }
  }

  private synchronized Connection connection(Endpoint node, String user)
      throws IOException, TimeoutException {
    Connection connection = connections.get(user + node.name());
    if (connection == null || !connection.isOpen()) {
      ConnectionFactory factory = new ConnectionFactory();
      factory.setHost(node.host());
      factory.setPort(node.amqpPort());
      factory.setVirtualHost(vhost);
      factory.setUsername(user);
      factory.setPassword(user);
      factory.setAutomaticRecoveryEnabled(false);
      factory.setConnectionTimeout(CONNECT_MS);
      factory.setHandshakeTimeout(2 * CONNECT_MS);
      factory.setChannelRpcTimeout((int) Performer.ANSWER_LIMIT.toMillis());
      factory.setThreadFactory(Daemons::thread);
      connection = factory.newConnection(CONSUMERS);
      connections.put(user + node.name(), connection);
    }
    return connection;
  }

  /** Closes the connections. A later action opens new ones. */
  @Override
  public synchronized void close() {
    connections.values().forEach(connection -> connection.abort(CONNECT_MS));
    connections.clear();
  }
}
