package io.flotilla.node.broker.work;

import io.flotilla.node.broker.group.GroupCalls;
import io.flotilla.node.broker.publish.PublishForCaller;
import io.flotilla.node.broker.quota.Quotas;
import io.flotilla.node.broker.request.BrokerSettings;
import io.flotilla.node.router.Router;
import io.flotilla.node.trace.Traces;

/** The node's components that the calls of work groups need. Immutable. */
public record WorkContext(
    Router router,
    GroupCalls groups,
    PublishForCaller publish,
    Quotas quotas,
    BrokerSettings settings,
    Traces traces) {}
