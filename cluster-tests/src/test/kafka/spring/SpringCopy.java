import java.util.List;
import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/**
 * Copies "spring-in" to "spring-out" in the listener container's transactions. Every fifth call of
 * the listener throws after it has written. Argument: the servers.
 */
@Configuration
@EnableKafka
public class SpringCopy {

  private static String servers;
  private int calls;

  public static void main(String[] arguments) {
    servers = arguments[0];
    new AnnotationConfigApplicationContext(SpringCopy.class).registerShutdownHook();
  }

  @KafkaListener(topics = "spring-in", groupId = "spring", batch = "true")
  void copy(List<String> values) {
    values.forEach(value -> template().send("spring-out", value, value));
    if (++calls % 5 == 0) {
      template().flush();
      System.out.println("a planned rollback"); // Spring does not log the exception.
      throw new IllegalStateException("planned");
    }
  }

  @Bean
  DefaultKafkaProducerFactory<String, String> producers() {
    // After a kill, the listener waits for the pending offsets until this timeout.
    Map<String, Object> settings =
        Map.of("bootstrap.servers", servers, "transaction.timeout.ms", 20_000);
    var producers =
        new DefaultKafkaProducerFactory<>(settings, new StringSerializer(), new StringSerializer());
    producers.setTransactionIdPrefix("spring-");
    return producers;
  }

  @Bean
  KafkaTemplate<String, String> template() {
    return new KafkaTemplate<>(producers());
  }

  @Bean
  ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", servers,
            "auto.offset.reset", "earliest",
            "isolation.level", "read_committed",
            "session.timeout.ms", 10_000);
    var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
    factory.setConsumerFactory(
        new DefaultKafkaConsumerFactory<>(
            settings, new StringDeserializer(), new StringDeserializer()));
    factory
        .getContainerProperties()
        .setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers()));
    return factory;
  }
}
