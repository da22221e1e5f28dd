# The configuration of all members, and the start and probe scripts. When they change, also apply the StatefulSet:
# it contains their checksum, which triggers a rolling update. With a password or digest, zkops makes this a Secret.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{name}}
  labels:
    app.kubernetes.io/name: zookeeper
    app.kubernetes.io/instance: {{name}}
data:
{{files}}
