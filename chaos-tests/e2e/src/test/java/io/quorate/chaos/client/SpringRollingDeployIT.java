package io.quorate.chaos.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension.OnSharedCluster;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.amqp.AmqpRejectAndDontRequeueException;
import org.springframework.amqp.rabbit.annotation.EnableRabbit;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * The manual's recipe for a rolling deploy. Each instance is a Spring application context, whose
 * queue is the bean of the manual, compiled as it stands there.
 */
@Tag("manual")
@OnSharedCluster
class SpringRollingDeployIT {

  private static final Duration SOON = Duration.ofSeconds(60);
  private static final int INSTANCES = 2;
  private static final String BROKEN = "broken";

  /** What both versions have in common. */
  @Configuration(proxyBeanMethods = false)
  @EnableRabbit
  static class Application {
    private final Set<String> done;

    Application(Results results) {
      this.done = results.done();
    }

    @Bean
    RabbitAdmin admin(ConnectionFactory connections) {
      return new RabbitAdmin(connections);
    }

    @Bean
    RabbitTemplate template(ConnectionFactory connections) {
      return new RabbitTemplate(connections);
    }

    @Bean
    SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory(
        ConnectionFactory connections) {
      var factory = new SimpleRabbitListenerContainerFactory();
      factory.setConnectionFactory(connections);
      factory.setMismatchedQueuesFatal(true); // else a refused declaration is only logged
      factory.setReceiveTimeout(100L);
      return factory;
    }

    @RabbitListener(queues = "parcels")
    void deliver(String parcel) {
      if (parcel.equals(BROKEN)) {
        throw new AmqpRejectAndDontRequeueException(parcel);
      }
      done.add(parcel);
    }
  }

  record Results(Set<String> done) {}

  @TempDir Path directory;

  private final Results results = new Results(ConcurrentHashMap.newKeySet());
  private final Deque<AnnotationConfigApplicationContext> instances = new ArrayDeque<>();
  private int started;
  private int sent;

  @AfterEach
  void stop() {
    instances.forEach(AnnotationConfigApplicationContext::close);
  }

  @Test
  void twoVersionsAreDeployedInTurnAndRolledBack(Cluster cluster) throws Exception {
    Recipe recipe = Recipe.of("changing-queues", "Deploy a Spring application with a new argument");
    List<String> beans = recipe.blocks("java", 2);
    List<String> steps = recipe.blocks("sh", 3);
    compile("Version1", beans.get(0));
    compile("Version2", beans.get(1));
    URL[] classes = {directory.toUri().toURL()};
    try (URLClassLoader loader = new URLClassLoader(classes, getClass().getClassLoader())) {
      Class<?> first = loader.loadClass("Version1");
      Class<?> second = loader.loadClass("Version2");
      deploy(first, cluster);
      assertThatThrownBy(() -> start(second, cluster))
          .hasStackTraceContaining("; run: " + steps.get(0).lines().toList().get(3));

      ManualIT.shell(steps.get(0), cluster, directory);
      deploy(second, cluster);
      template().convertAndSend("parcels", BROKEN);
      assertThat(template().receiveAndConvert("parcels.lost", SOON.toMillis())).isEqualTo(BROKEN);

      deploy(first, cluster);
      ManualIT.shell(steps.get(1), cluster, directory);
      start(second, cluster).close();
      ManualIT.shell(steps.get(2), cluster, directory);
      assertThatThrownBy(() -> start(second, cluster)).hasStackTraceContaining("inequivalent arg");
      deploy(first, cluster);
      Await.until("all parcels", SOON, () -> results.done().size() == sent);
    }
  }

  private void compile(String name, String bean) throws IOException {
    Path source = directory.resolve(name + ".java");
    Files.writeString(
        source,
        """
        import org.springframework.amqp.core.*;
        import org.springframework.context.annotation.Bean;
        public class %s { %s }
        """
            .formatted(name, bean));
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", source.toString()))
        .isZero();
  }

  /** Starts each new instance before it stops an old one, with messages under way. */
  private void deploy(Class<?> version, Cluster cluster) {
    for (int i = 0; i < INSTANCES; i++) {
      instances.addLast(start(version, cluster));
      RabbitTemplate template = template();
      template.invoke(
          channel -> {
            for (int parcel = 0; parcel < 200; parcel++) {
              channel.convertAndSend("parcels", "parcel " + sent++);
            }
            channel.waitForConfirmsOrDie(SOON.toMillis());
            return true;
          });
      if (instances.size() > INSTANCES) {
        instances.removeFirst().close();
      }
    }
  }

  private RabbitTemplate template() {
    return instances.getLast().getBean(RabbitTemplate.class);
  }

  private AnnotationConfigApplicationContext start(Class<?> version, Cluster cluster) {
    int node = 1 + started++ % 3;
    var connections = new CachingConnectionFactory(cluster.host(node), cluster.amqpPort(node));
    connections.setPublisherConfirmType(CachingConnectionFactory.ConfirmType.SIMPLE);
    var context = new AnnotationConfigApplicationContext();
    context.setClassLoader(version.getClassLoader());
    context.registerBean(CachingConnectionFactory.class, () -> connections);
    context.registerBean(Results.class, () -> results);
    context.register(Application.class, version);
    context.refresh();
    return context;
  }
}
