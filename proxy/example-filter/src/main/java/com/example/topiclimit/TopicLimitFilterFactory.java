package com.example.topiclimit;

import dev.sluice.filter.Filter;
import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.FilterFactoryContext;
import dev.sluice.filter.Setting;
import dev.sluice.filter.Settings;
import java.util.List;

/** Creates {@code TopicLimit} filters, which limit the number of topics in the Kafka cluster. */
public final class TopicLimitFilterFactory implements FilterFactory {

  static final Setting<Long> MAX_TOPICS =
      Setting.number("maxTopics", "The maximum number of topics, excluding internal topics.")
          .withValidator(max -> max >= 0, "at least 0");

  /** Called by the service loader. */
  public TopicLimitFilterFactory() {}

  @Override
  public String type() {
    return "TopicLimit";
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of(MAX_TOPICS);
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext context) {
    return new TopicLimitFilter(settings.get(MAX_TOPICS), context.kafkaClient());
  }
}
