# One small node, to try things out.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../base]
replicas:
  - {name: warren, count: 1}
patches:
  - target: {kind: ConfigMap, name: warren-size}
    patch: |
      - {op: replace, path: /data/nodes, value: "1"}
  - target: {kind: StatefulSet, name: warren}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}}
      - op: replace
        path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage
        value: 2Gi
