# Adds an archiver to every pod of {{name}}. Set the image to your build of the zkops Dockerfile, then run:
#   kubectl patch statefulset {{name}} --patch-file backup/sidecar.patch
# The optional secret {{name}}-backup supplies the AWS_* variables.
# The archivers wait for the repository. Create it once, with --recipient to encrypt it:
#   kubectl exec {{name}}-0 -c backup -- zkops backup create {{createArgs}}
spec:
  template:
    spec:
      containers:
        # Naming the server first keeps it the default container of kubectl exec.
        - name: zookeeper
        - name: backup
          image: zkops:local
          command: [zkops, backup, archive]
          args: {{archiveArgs}}
          envFrom:
            - secretRef:
                name: {{name}}-backup
                optional: true
          resources:
            requests:
              cpu: 100m
              # The archiver replays the tree, which needs about 200 MiB for each million znodes.
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts: {{mounts}}
      volumes: {{volumes}}
