// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.filter;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.security.TlsTestBroker;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import java.util.Collection;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests ACL operations through the topic prefix filter on a cluster with an authorizer. */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("integration")
class TenantAclsIT {

  private static final AclBinding ORDERS =
      readAcl(ResourceType.TOPIC, "orders", PatternType.LITERAL);
  private static final AclBinding ALL_GROUPS =
      readAcl(ResourceType.GROUP, "*", PatternType.LITERAL);

  @Test
  void shouldConfineAclOperationsToTenantPrefix(TlsTestBroker broker) throws Exception {
    var kafka = broker.cluster(); // No other test creates ACLs on it.
    try (var proxy =
        EmbeddedProxy.start(
            List.of(
                EmbeddedProxy.withPrefix("a.", EmbeddedProxy.virtualClusterConfig("a", kafka)),
                EmbeddedProxy.withPrefix("b.", EmbeddedProxy.virtualClusterConfig("b", kafka)),
                EmbeddedProxy.virtualClusterConfig("all", kafka)),
            VirtualClusterFailurePolicy.DEFAULT)) {
      proxy.awaitServing();
      try (var adminA = new JavaClients(proxy.bootstrapServers("a")).admin();
          var adminB = new JavaClients(proxy.bootstrapServers("b")).admin();
          var clusterAdmin = new JavaClients(proxy.bootstrapServers("all")).admin()) {
        getResult(adminA.createAcls(List.of(ORDERS, ALL_GROUPS)).all());
        getResult(adminB.createAcls(List.of(ORDERS)).all());
        awaitAcls(adminA, ORDERS, ALL_GROUPS);
        awaitAcls(adminB, ORDERS);
        awaitAcls(
            clusterAdmin,
            readAcl(ResourceType.TOPIC, "a.orders", PatternType.LITERAL),
            readAcl(ResourceType.TOPIC, "b.orders", PatternType.LITERAL),
            readAcl(ResourceType.GROUP, "a.", PatternType.PREFIXED));
        assertThat(
                adminB
                    .deleteAcls(List.of(AclBindingFilter.ANY))
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture())
            .as("an ACL filter that could match other tenants")
            .failsWithin(JavaClients.TIMEOUT);
        assertThat(getResult(adminB.deleteAcls(List.of(ORDERS.toFilter())).all()))
            .containsExactly(ORDERS);
        awaitAcls(adminB);
        awaitAcls(adminA, ORDERS, ALL_GROUPS);
        assertClusterAclsAreOutOfReach(adminB, clusterAdmin);
      }
    }
  }

  private static void assertClusterAclsAreOutOfReach(Admin tenant, Admin clusterAdmin)
      throws Exception {
    var cluster = readAcl(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);
    var user = readAcl(ResourceType.USER, "b.orders", PatternType.LITERAL);
    getResult(clusterAdmin.createAcls(List.of(cluster, user)).all());

    var created = tenant.createAcls(List.of(cluster, ORDERS, user)).values();
    TenantAllowListIT.assertDenied(requireNonNull(created.get(cluster)));
    getResult(requireNonNull(created.get(ORDERS)));
    TenantAllowListIT.assertDenied(requireNonNull(created.get(user)));
    awaitAcls(tenant, ORDERS);
    TenantAllowListIT.assertDenied(tenant.describeAcls(cluster.toFilter()).values());

    var anyType =
        new AclBindingFilter(
            new ResourcePatternFilter(ResourceType.ANY, "orders", PatternType.LITERAL),
            AccessControlEntryFilter.ANY);
    var deleted =
        tenant.deleteAcls(List.of(cluster.toFilter(), anyType, ORDERS.toFilter())).values();
    TenantAllowListIT.assertDenied(requireNonNull(deleted.get(cluster.toFilter())));
    TenantAllowListIT.assertDenied(requireNonNull(deleted.get(anyType)));
    assertThat(getResult(requireNonNull(deleted.get(ORDERS.toFilter()))).values()).hasSize(1);
    awaitAcls(tenant);
    assertThat(describeAcls(clusterAdmin)).contains(cluster, user);
  }

  /** ACL changes reach the broker asynchronously. */
  private static void awaitAcls(Admin admin, AclBinding... expected) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(() -> assertThat(describeAcls(admin)).containsExactlyInAnyOrder(expected));
  }

  private static Collection<AclBinding> describeAcls(Admin admin) throws Exception {
    var matchAll = new AclBindingFilter(ResourcePatternFilter.ANY, AccessControlEntryFilter.ANY);
    return getResult(admin.describeAcls(matchAll).values());
  }

  private static AclBinding readAcl(ResourceType type, String name, PatternType pattern) {
    return new AclBinding(
        new ResourcePattern(type, name, pattern),
        new AccessControlEntry("User:ada", "*", AclOperation.READ, AclPermissionType.ALLOW));
  }
}
