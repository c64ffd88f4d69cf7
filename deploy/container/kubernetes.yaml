# A director on each node with the label drover=director. docs/guide/containers.md says how to prepare the nodes.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: drover
spec:
  selector:
    matchLabels: {app: drover}
  # One director at a time, and the next only when this one is ready.
  updateStrategy:
    rollingUpdate: {maxUnavailable: 1, maxSurge: 0}
  minReadySeconds: 5
  template:
    metadata:
      labels: {app: drover}
    spec:
      nodeSelector: {drover: director}
      hostNetwork: true
      containers:
        - name: director
          image: localhost/drover:0.5.0
          securityContext:
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_ADMIN, NET_RAW, NET_BIND_SERVICE, SYS_ADMIN, SETUID, SETGID, KILL]
          readinessProbe:
            exec:
              command: [drover, ready]
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - {name: config, mountPath: /etc/keepalived}
            - {name: state, mountPath: /var/lib/drover}
            - {name: run, mountPath: /run/drover}
            - {name: pins, mountPath: /run/drover/bpf}
      volumes:
        - name: config
          secret: {secretName: drover, defaultMode: 0400}
        - name: state
          hostPath: {path: /var/lib/drover, type: DirectoryOrCreate}
        # The data path lives in these two. It goes on forwarding while the pod is replaced.
        - name: run
          hostPath: {path: /run/drover, type: DirectoryOrCreate}
        - name: pins
          hostPath: {path: /sys/fs/bpf/drover, type: DirectoryOrCreate}
