# In the form that RabbitMQ's cluster operator creates. Only the name of the image is replaced.
apiVersion: v1
kind: Secret
metadata: {name: shop-default-user}
stringData:
  username: shop
  password: secret
  default_user.conf: |
    default_user = shop
    default_pass = secret
---
apiVersion: v1
kind: Secret
metadata: {name: shop-erlang-cookie}
stringData:
  .erlang.cookie: ABCDEFGHIJKLMNOPQRST
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop-plugins-conf}
data:
  enabled_plugins: "[rabbitmq_peer_discovery_k8s,rabbitmq_prometheus,rabbitmq_management]."
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop-server-conf}
data:
  operatorDefaults.conf: |
    queue_master_locator                       = min-masters
    disk_free_limit.absolute                   = 2GB
    cluster_partition_handling                 = pause_minority
    cluster_formation.peer_discovery_backend   = rabbit_peer_discovery_k8s
    cluster_formation.k8s.host                 = kubernetes.default
    cluster_formation.k8s.address_type         = hostname
    cluster_formation.target_cluster_size_hint = 3
    cluster_name                               = shop
  userDefinedConfiguration.conf: |
    total_memory_available_override_value = 1717986919
---
apiVersion: v1
kind: Service
metadata: {name: shop-nodes}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: shop}
  ports:
    - {name: epmd, port: 4369}
    - {name: cluster-rpc, port: 25672}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shop-server}
spec:
  serviceName: shop-nodes
  podManagementPolicy: Parallel
  replicas: 3
  selector:
    matchLabels: {app.kubernetes.io/name: shop}
  template:
    metadata:
      labels: {app.kubernetes.io/name: shop}
    spec:
      terminationGracePeriodSeconds: 604800
      securityContext: {fsGroup: 0, runAsUser: 999}
      initContainers:
        - name: setup-container
          image: rabbitmq:4-management
          command:
            - sh
            - -c
            - >-
              cp /tmp/erlang-cookie-secret/.erlang.cookie /var/lib/rabbitmq/.erlang.cookie &&
              chmod 600 /var/lib/rabbitmq/.erlang.cookie;
              cp /tmp/rabbitmq-plugins/enabled_plugins /operator/enabled_plugins;
              echo '[default]' > /var/lib/rabbitmq/.rabbitmqadmin.conf &&
              sed -e 's/default_user/username/' -e 's/default_pass/password/' /tmp/default_user.conf
              >> /var/lib/rabbitmq/.rabbitmqadmin.conf && chmod 600 /var/lib/rabbitmq/.rabbitmqadmin.conf; sleep 1
          volumeMounts:
            - {name: plugins-conf, mountPath: /tmp/rabbitmq-plugins/}
            - {name: rabbitmq-erlang-cookie, mountPath: /var/lib/rabbitmq/}
            - {name: erlang-cookie-secret, mountPath: /tmp/erlang-cookie-secret/}
            - {name: rabbitmq-plugins, mountPath: /operator}
            - {name: persistence, mountPath: /var/lib/rabbitmq/mnesia/}
            - {name: rabbitmq-confd, mountPath: /tmp/default_user.conf, subPath: default_user.conf}
      containers:
        - name: rabbitmq
          image: rabbitmq:4-management
          env:
            - name: MY_POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: MY_POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: K8S_SERVICE_NAME
              value: shop-nodes
            - name: RABBITMQ_ENABLED_PLUGINS_FILE
              value: /operator/enabled_plugins
            - name: RABBITMQ_USE_LONGNAME
              value: "true"
            - name: RABBITMQ_NODENAME
              value: rabbit@$(MY_POD_NAME).$(K8S_SERVICE_NAME).$(MY_POD_NAMESPACE)
            - name: K8S_HOSTNAME_SUFFIX
              value: .$(K8S_SERVICE_NAME).$(MY_POD_NAMESPACE)
          ports:
            - {name: epmd, containerPort: 4369}
            - {name: amqp, containerPort: 5672}
            - {name: management, containerPort: 15672}
            - {name: prometheus, containerPort: 15692}
          # The operator has this probe in its versions 2.19.2 to 2.21.1.
          startupProbe:
            exec:
              command:
                - /bin/bash
                - -c
                - rabbitmqctl eval 'rabbit_nodes:reached_target_cluster_size().' | grep -q '^true$'
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 30
          readinessProbe:
            tcpSocket: {port: amqp}
            initialDelaySeconds: 10
          lifecycle:
            preStop:
              exec:
                command:
                  - /bin/bash
                  - -c
                  - >-
                    if [ ! -z "$(cat /etc/pod-info/skipPreStopChecks)" ]; then exit 0; fi;
                    rabbitmq-upgrade await_online_quorum_plus_one -t 604800 &&
                    rabbitmq-upgrade await_online_synchronized_mirror -t 604800 &&
                    rabbitmq-upgrade drain -t 604800
          volumeMounts:
            - {name: persistence, mountPath: /var/lib/rabbitmq/mnesia/}
            - {name: rabbitmq-erlang-cookie, mountPath: /var/lib/rabbitmq/}
            - {name: rabbitmq-plugins, mountPath: /operator}
            - {name: rabbitmq-confd, mountPath: /etc/rabbitmq/conf.d/10-operatorDefaults.conf, subPath: operatorDefaults.conf}
            - {name: rabbitmq-confd, mountPath: /etc/rabbitmq/conf.d/90-userDefinedConfiguration.conf, subPath: userDefinedConfiguration.conf}
            - {name: rabbitmq-confd, mountPath: /etc/rabbitmq/conf.d/11-default_user.conf, subPath: default_user.conf}
            - {name: pod-info, mountPath: /etc/pod-info/}
      volumes:
        - name: rabbitmq-confd
          projected:
            sources:
              - secret:
                  name: shop-default-user
                  items: [{key: default_user.conf, path: default_user.conf}]
              - configMap: {name: shop-server-conf}
        - {name: plugins-conf, configMap: {name: shop-plugins-conf}}
        - {name: rabbitmq-erlang-cookie, emptyDir: {}}
        - {name: erlang-cookie-secret, secret: {secretName: shop-erlang-cookie}}
        - {name: rabbitmq-plugins, emptyDir: {}}
        - name: pod-info
          downwardAPI:
            items:
              - {path: skipPreStopChecks, fieldRef: {fieldPath: "metadata.labels['skipPreStopChecks']"}}
  volumeClaimTemplates:
    - metadata: {name: persistence}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
