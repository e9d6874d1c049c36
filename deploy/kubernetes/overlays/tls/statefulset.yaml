apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: warren
spec:
  template:
    spec:
      containers:
        - name: warren
          ports:
            - {name: amqp, containerPort: 5672, $patch: delete}
            - {name: amqps, containerPort: 5671}
            - {name: stream, containerPort: 5552, $patch: delete}
            - {name: streams, containerPort: 5551}
            - {name: management, containerPort: 15672, $patch: delete}
            - {name: management, containerPort: 15671}
          volumeMounts:
            - {name: tls, mountPath: /etc/warren/tls, readOnly: true}
            - {name: peer-tls, mountPath: /etc/warren/peer-tls, readOnly: true}
      volumes:
        - {name: tls, secret: {secretName: warren-tls, defaultMode: 0440}}
        - {name: peer-tls, secret: {secretName: warren-peer-tls, defaultMode: 0440}}
