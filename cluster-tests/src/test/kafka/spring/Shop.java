import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Declares topics, sends orders and listens for them, until it is stopped. Arguments: the servers,
 * the partitions and the retention.ms of "orders", and then the orders.
 */
@Configuration
@EnableKafka
public class Shop {

  private static String[] arguments;

  public static void main(String[] given) {
    arguments = given;
    var context = new AnnotationConfigApplicationContext(Shop.class);
    context.registerShutdownHook();
    KafkaTemplate<String, String> template = context.getBean(Shop.class).template();
    for (int i = 3; i < given.length; i++) {
      template.send("orders", given[i], given[i]).join();
    }
  }

  @KafkaListener(topics = "orders", groupId = "shop", concurrency = "2")
  void handle(String order) {
    if (order.equals("bad")) {
      throw new IllegalArgumentException("a bad order");
    }
    System.out.println("handled " + order);
  }

  @Bean
  KafkaAdmin admin() {
    KafkaAdmin admin = new KafkaAdmin(Map.of("bootstrap.servers", arguments[0]));
    admin.setFatalIfBrokerNotAvailable(true);
    admin.setModifyTopicConfigs(true);
    return admin;
  }

  @Bean
  NewTopic orders() {
    return TopicBuilder.name("orders")
        .partitions(Integer.parseInt(arguments[1]))
        .config("retention.ms", arguments[2])
        .build();
  }

  @Bean
  NewTopic deadLetters() {
    return TopicBuilder.name("orders-dlt").build();
  }

  @Bean
  KafkaTemplate<String, String> template() {
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0]);
    return new KafkaTemplate<>(
        new DefaultKafkaProducerFactory<>(
            settings, new StringSerializer(), new StringSerializer()));
  }

  @Bean
  ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", arguments[0], "auto.offset.reset", "earliest");
    var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
    factory.setConsumerFactory(
        new DefaultKafkaConsumerFactory<>(
            settings, new StringDeserializer(), new StringDeserializer()));
    factory.setCommonErrorHandler(
        new DefaultErrorHandler(
            new DeadLetterPublishingRecoverer(template()), new FixedBackOff(0, 2)));
    return factory;
  }
}
