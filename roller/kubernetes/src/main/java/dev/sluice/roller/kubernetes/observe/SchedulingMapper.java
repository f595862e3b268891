// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static dev.sluice.roller.kubernetes.observe.ResourceMapper.nullToEmpty;
import static java.util.Objects.requireNonNullElse;

import dev.sluice.roller.kubernetes.model.LabelSelector;
import dev.sluice.roller.kubernetes.model.LabelSelector.Expression;
import dev.sluice.roller.kubernetes.model.SchedulingConstraints;
import dev.sluice.roller.kubernetes.model.SchedulingConstraints.AntiAffinity;
import dev.sluice.roller.kubernetes.model.SchedulingConstraints.Spread;
import dev.sluice.roller.kubernetes.model.SchedulingConstraints.Toleration;
import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.NodeAffinity;
import io.fabric8.kubernetes.api.model.NodeSelector;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PodAntiAffinity;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.VolumeNodeAffinity;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Maps the fields of pods and volumes that restrict the scheduler's choice of a node. */
final class SchedulingMapper {

  private SchedulingMapper() {}

  static SchedulingConstraints constraintsOf(PodSpec spec) {
    Affinity affinity = requireNonNullElse(spec.getAffinity(), new Affinity());
    NodeAffinity nodeAffinity = requireNonNullElse(affinity.getNodeAffinity(), new NodeAffinity());
    List<LabelSelector> nodeSelectors =
        LabelSelector.intersect(
            List.of(new LabelSelector(toExpressions(spec.getNodeSelector()))),
            toSelectors(nodeAffinity.getRequiredDuringSchedulingIgnoredDuringExecution()));
    List<Toleration> tolerations = new ArrayList<>();
    for (var toleration : spec.getTolerations()) {
      tolerations.add(
          new Toleration(
              nullToEmpty(toleration.getKey()),
              "Exists".equals(toleration.getOperator()),
              nullToEmpty(toleration.getValue()),
              nullToEmpty(toleration.getEffect())));
    }
    var antiAffinity = requireNonNullElse(affinity.getPodAntiAffinity(), new PodAntiAffinity());
    return new SchedulingConstraints(
        nodeSelectors, toAntiAffinities(antiAffinity), toSpreads(spec), tolerations);
  }

  /** The scheduler compares only a node's labels with a volume's terms (CheckNodeAffinity). */
  static List<LabelSelector> nodeAffinityOf(PersistentVolume volume) {
    var affinity = requireNonNullElse(volume.getSpec().getNodeAffinity(), new VolumeNodeAffinity());
    return toSelectors(affinity.getRequired());
  }

  private static List<LabelSelector> toSelectors(@Nullable NodeSelector required) {
    if (required == null) {
      return List.of(LabelSelector.ALL);
    }
    List<LabelSelector> selectors = new ArrayList<>();
    for (var term : required.getNodeSelectorTerms()) {
      List<Expression> expressions = new ArrayList<>();
      for (var match : term.getMatchExpressions()) {
        expressions.add(new Expression(match.getKey(), match.getOperator(), match.getValues()));
      }
      selectors.add(new LabelSelector(expressions));
    }
    return selectors;
  }

  private static List<AntiAffinity> toAntiAffinities(PodAntiAffinity antiAffinity) {
    List<AntiAffinity> terms = new ArrayList<>();
    for (var term : antiAffinity.getRequiredDuringSchedulingIgnoredDuringExecution()) {
      var selector = term.getLabelSelector();
      if (selector == null) {
        continue; // Such a term selects no pod.
      }
      terms.add(new AntiAffinity(toSelector(selector), term.getTopologyKey()));
    }
    return terms;
  }

  /**
   * With {@code nodeTaintsPolicy: Honor}, a domain whose nodes are cordoned does not count. That
   * holds a pod back only if fewer than {@code minDomains} remain (minMatchNum). An empty selector
   * counts no pod (countPodsMatchSelector).
   */
  private static List<Spread> toSpreads(PodSpec spec) {
    List<Spread> spreads = new ArrayList<>();
    for (var spread : spec.getTopologySpreadConstraints()) {
      int minDomains = requireNonNullElse(spread.getMinDomains(), 1);
      boolean cordonMatters = !"Honor".equals(spread.getNodeTaintsPolicy()) || minDomains > 1;
      boolean countsPods =
          spread.getLabelSelector() != null
              && !toSelector(spread.getLabelSelector()).equals(LabelSelector.ALL);
      if ("DoNotSchedule".equals(spread.getWhenUnsatisfiable()) && countsPods && cordonMatters) {
        spreads.add(
            new Spread(
                toSelector(spread.getLabelSelector()),
                spread.getTopologyKey(),
                spread.getMaxSkew(),
                minDomains,
                !"Ignore".equals(spread.getNodeAffinityPolicy())));
      }
    }
    return spreads;
  }

  private static LabelSelector toSelector(io.fabric8.kubernetes.api.model.LabelSelector selector) {
    List<Expression> expressions = toExpressions(selector.getMatchLabels());
    for (var match : selector.getMatchExpressions()) {
      expressions.add(new Expression(match.getKey(), match.getOperator(), match.getValues()));
    }
    return new LabelSelector(expressions);
  }

  private static List<Expression> toExpressions(Map<String, String> labels) {
    List<Expression> expressions = new ArrayList<>();
    labels.forEach((key, value) -> expressions.add(new Expression(key, "In", List.of(value))));
    return expressions;
  }
}
