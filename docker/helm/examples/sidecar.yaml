# An application with a gateway of its own, which it reaches on 127.0.0.1 without TLS. It belongs into
# the Kubernetes namespace of a release named sherd. Only the gateway's container sees the keys, so the
# application signs in as its own user:
#
#   kubectl create secret generic shop --from-file=password
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        # With restartPolicy Always, it starts before the application and stops after it.
        - name: gateway
          restartPolicy: Always
          image: localhost/sherd:latest
          imagePullPolicy: IfNotPresent
          command: [/usr/local/libexec/sherd/entrypoint.sh, sherd-gateway]
          env:
            - {name: SHERD_CONF, value: /etc/sherd/sherd.conf}
            - {name: SHERD_REDIS, value: "127.0.0.1:6379"}
          startupProbe:
            httpGet: {path: /health/ready, port: 9899}
            periodSeconds: 1
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /health/live, port: 9899}
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: sherd, mountPath: /etc/sherd, readOnly: true}
      containers:
        - name: shop
          image: docker.io/library/redis:7
          command: [sh, -c, "trap exit TERM; while sleep 1; do redis-cli --user shop incr visits; done"]
          env:
            - {name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: shop, key: password}}}
          securityContext: *confined
      volumes:
        - name: sherd
          secret:
            secretName: sherd-keys
            defaultMode: 288 # 0440
            items:
              - {key: cluster.conf, path: cluster.conf}
              - {key: gateway.conf, path: sherd.conf}
              - {key: gateway.key, path: gateway.key}
