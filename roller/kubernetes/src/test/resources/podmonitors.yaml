# A subset of the PodMonitor schema from the Prometheus Operator API reference. It makes the API server reject unknown
# fields and wrong types.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: podmonitors.monitoring.coreos.com
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names:
    kind: PodMonitor
    listKind: PodMonitorList
    plural: podmonitors
    singular: podmonitor
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [podMetricsEndpoints, selector]
              properties:
                jobLabel: { type: string }
                podTargetLabels: { type: array, items: { type: string } }
                sampleLimit: { type: integer }
                namespaceSelector:
                  type: object
                  properties:
                    any: { type: boolean }
                    matchNames: { type: array, items: { type: string } }
                selector:
                  type: object
                  properties:
                    matchLabels: { type: object, additionalProperties: { type: string } }
                    matchExpressions:
                      type: array
                      items:
                        type: object
                        required: [key, operator]
                        properties:
                          key: { type: string }
                          operator: { type: string }
                          values: { type: array, items: { type: string } }
                podMetricsEndpoints:
                  type: array
                  items:
                    type: object
                    properties:
                      port: { type: string }
                      path: { type: string }
                      scheme: { type: string, enum: [http, https] }
                      interval: { type: string, pattern: '^([0-9]+(ms|s|m|h|d|w|y))+$' }
                      scrapeTimeout: { type: string, pattern: '^([0-9]+(ms|s|m|h|d|w|y))+$' }
                      honorLabels: { type: boolean }
                      honorTimestamps: { type: boolean }
                      authorization:
                        type: object
                        properties:
                          credentials:
                            type: object
                            required: [key]
                            properties:
                              name: { type: string }
                              key: { type: string }
