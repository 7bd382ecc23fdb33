package io.quorate.chaos.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.SocketAddress;
import java.security.Principal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.converter.StringMessageConverter;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessagingTemplate;
import org.springframework.messaging.simp.broker.BrokerAvailabilityEvent;
import org.springframework.messaging.simp.stomp.StompBrokerRelayMessageHandler;
import org.springframework.messaging.simp.stomp.StompCommand;
import org.springframework.messaging.simp.stomp.StompHeaderAccessor;
import org.springframework.messaging.simp.stomp.StompReactorNettyCodec;
import org.springframework.messaging.simp.user.DefaultUserDestinationResolver;
import org.springframework.messaging.simp.user.SimpSession;
import org.springframework.messaging.simp.user.SimpSubscription;
import org.springframework.messaging.simp.user.SimpSubscriptionMatcher;
import org.springframework.messaging.simp.user.SimpUser;
import org.springframework.messaging.simp.user.SimpUserRegistry;
import org.springframework.messaging.simp.user.UserDestinationMessageHandler;
import org.springframework.messaging.support.ExecutorSubscribableChannel;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.messaging.tcp.reactor.ReactorNettyTcpClient;

/**
 * A server with Spring's broker relay and user destinations, wired as {@code
 * enableStompBrokerRelay} does it. Its methods take the place of the WebSockets of browsers.
 */
final class SpringRelay implements SimpUserRegistry, AutoCloseable {

  private static final String UNRESOLVED = "/topic/unresolved-user-destination";

  /** What browsers have got: the session, then the command, or the destination and the body. */
  final Set<String> heard = ConcurrentHashMap.newKeySet();

  final SimpMessagingTemplate template;

  private final ExecutorSubscribableChannel fromBrowsers = new ExecutorSubscribableChannel();
  private final Map<String, SimpUser> users = new ConcurrentHashMap<>();
  private final StompBrokerRelayMessageHandler relay;

  SpringRelay(Supplier<SocketAddress> broker) {
    ExecutorSubscribableChannel toBrowsers = new ExecutorSubscribableChannel();
    ExecutorSubscribableChannel toBroker = new ExecutorSubscribableChannel();
    toBrowsers.subscribe(
        message -> {
          StompHeaderAccessor frame = StompHeaderAccessor.wrap(message);
          String original =
              frame.getFirstNativeHeader(SimpMessageHeaderAccessor.ORIGINAL_DESTINATION);
          String destination = original == null ? frame.getDestination() : original;
          String body = new String((byte[]) message.getPayload(), UTF_8);
          boolean isMessage = frame.getCommand() == StompCommand.MESSAGE;
          heard.add(
              frame.getSessionId()
                  + " "
                  + (isMessage ? destination + " " + body : frame.getCommand()));
          if (frame.getCommand() == StompCommand.ERROR) {
            heard.add(frame.getMessage() + ": " + body); // for the report of a failure
          }
        });
    UserDestinationMessageHandler resolver =
        new UserDestinationMessageHandler(
            fromBrowsers, toBroker, new DefaultUserDestinationResolver(this));
    resolver.setBroadcastDestination(UNRESOLVED);
    resolver.start();
    relay =
        new StompBrokerRelayMessageHandler(
            fromBrowsers, toBrowsers, toBroker, List.of("/queue", "/topic", "/exchange"));
    relay.setSystemSubscriptions(Map.of(UNRESOLVED, resolver));
    relay.setTcpClient(
        new ReactorNettyTcpClient<>(
            client -> client.remoteAddress(broker), new StompReactorNettyCodec()));
    relay.setApplicationEventPublisher(
        event -> {
          if (event instanceof BrokerAvailabilityEvent change && !change.isBrokerAvailable()) {
            heard.add("outage");
          }
        });
    relay.start();
    template = new SimpMessagingTemplate(toBroker);
    template.setMessageConverter(new StringMessageConverter());
  }

  boolean isAvailable() {
    return relay.isBrokerAvailable();
  }

  void connect(String user, String session) {
    users.put(user, new User(user, session));
    StompHeaderAccessor frame = StompHeaderAccessor.create(StompCommand.CONNECT);
    frame.setAcceptVersion("1.1,1.2");
    frame.setHeartbeat(0, 0);
    send(session, frame);
  }

  void subscribe(String session, String destination) {
    StompHeaderAccessor frame = StompHeaderAccessor.create(StompCommand.SUBSCRIBE);
    frame.setSubscriptionId(destination);
    frame.setDestination(destination);
    send(session, frame);
  }

  private void send(String session, StompHeaderAccessor frame) {
    frame.setSessionId(session);
    frame.setLeaveMutable(true);
    fromBrowsers.send(MessageBuilder.createMessage(new byte[0], frame.getMessageHeaders()));
  }

  @Override
  public void close() {
    relay.stop();
  }

  @Override
  public @Nullable SimpUser getUser(String name) {
    return users.get(name);
  }

  @Override
  public Set<SimpUser> getUsers() {
    return Set.copyOf(users.values());
  }

  @Override
  public int getUserCount() {
    return users.size();
  }

  @Override
  public Set<SimpSubscription> findSubscriptions(SimpSubscriptionMatcher matcher) {
    return Set.of();
  }

  /** A user and its only session. */
  private record User(String getName, String getId) implements SimpUser, SimpSession {

    @Override
    public @Nullable Principal getPrincipal() {
      return null;
    }

    @Override
    public boolean hasSessions() {
      return true;
    }

    @Override
    public @Nullable SimpSession getSession(String id) {
      return getId.equals(id) ? this : null;
    }

    @Override
    public Set<SimpSession> getSessions() {
      return Set.of(this);
    }

    @Override
    public SimpUser getUser() {
      return this;
    }

    @Override
    public Set<SimpSubscription> getSubscriptions() {
      return Set.of();
    }
  }
}
