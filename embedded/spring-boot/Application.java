package example;

import io.quorate.admin.cli.Quorate;
import io.quorate.node.QuorateBroker;
import java.io.PrintWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Uses an embedded broker in ways that need each of its libraries, and prints the results. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
public class Application {

  @Bean
  QuorateBroker broker(@Value("${admin}") String admin, @Value("${http}") String http) {
    // No message is traced, but the exporter has to find its relocated HTTP sender.
    String collector = "http://127.0.0.1:" + http;
    return QuorateBroker.start(
        Map.of("admin.port", admin, "http.port", http, "otel.endpoint", collector));
  }

  @Bean
  CachingConnectionFactory connections(QuorateBroker broker) {
    return new CachingConnectionFactory(URI.create(broker.amqpUri()));
  }

  @Bean
  Queue orders() {
    return new Queue(
        "orders", true, false, false, Map.of("x-transform", "set body.id = body.id + 1"));
  }

  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, cause) -> System.out.println("own handler: " + cause.getMessage()));
    try (ConfigurableApplicationContext context =
        SpringApplication.run(Application.class, arguments)) {
      RabbitTemplate template = context.getBean(RabbitTemplate.class);
      template.send("orders", new Message("{\"id\":1}".getBytes(StandardCharsets.UTF_8)));
      byte[] body = template.receive("orders", 60_000).getBody();
      System.out.println("received: " + new String(body, StandardCharsets.UTF_8));

      System.out.println(get(context.getBean(QuorateBroker.class).apiUri() + "queues"));
      String http = context.getEnvironment().getProperty("http");
      System.out.println(get("http://127.0.0.1:" + http + "/metrics"));
      String admin = "127.0.0.1:" + context.getEnvironment().getProperty("admin");
      Map<String, String> environment =
          Map.of("QUORATE_ADMIN", admin, "QUORATE_USER", "guest", "QUORATE_PASSWORD", "guest");
      PrintWriter out = new PrintWriter(System.out, true);
      int code = Quorate.run(new String[] {"queue", "list"}, out, out, environment);
      System.out.println("command line: " + code);

      Thread failing =
          new Thread(
              () -> {
                throw new IllegalStateException("expected");
              });
      failing.start();
      failing.join();
    }
  }

  private static String get(String uri) throws Exception {
    String login =
        Base64.getEncoder().encodeToString("guest:guest".getBytes(StandardCharsets.UTF_8));
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(uri)).header("Authorization", "Basic " + login).build();
    return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body();
  }
}
