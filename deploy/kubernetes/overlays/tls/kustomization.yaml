# The overlay production with TLS: clients use the ports 5671 and 5551, browsers use port 15671, and nodes authenticate
# each other by certificates. Only metrics and health checks are not encrypted.
# The secrets warren-tls and warren-peer-tls hold tls.crt, tls.key and ca.crt: docs/kubernetes.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../production]
configMapGenerator:
  - name: warren-config
    behavior: merge
    files: [15-tls.conf]
patches:
  - path: statefulset.yaml
  - target: {kind: Service, name: warren}
    patch: |
      - op: replace
        path: /spec/ports/0
        value: {name: amqps, port: 5671, targetPort: amqps, appProtocol: amqps}
      - op: replace
        path: /spec/ports/1
        value: {name: streams, port: 5551, targetPort: streams}
      - op: replace
        path: /spec/ports/2
        value: {name: management, port: 15671, targetPort: management, appProtocol: https}
  - target: {kind: NetworkPolicy, name: warren}
    patch: |
      - {op: replace, path: /spec/ingress/0/ports/2, value: {port: streams}}
