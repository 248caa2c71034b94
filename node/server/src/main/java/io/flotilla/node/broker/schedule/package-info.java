/** The calls for scheduled events. Start with {@code ScheduleApi}. */
@NullMarked
package io.flotilla.node.broker.schedule;

import org.jspecify.annotations.NullMarked;
