# Verifies the backups of {{name}} every night and, if they are intact, deletes those that are not needed for the last
# 14 days. Set the image to your build of the zkops Dockerfile (see "zkops help install").
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{name}}-backup
  labels:
    app.kubernetes.io/name: zkops
    app.kubernetes.io/instance: {{name}}
spec:
  schedule: 40 4 * * *
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        spec:
          restartPolicy: Never
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: expire
              image: zkops:local
              command: [/bin/sh, -ec]
              args:
                - |
                  zkops backup verify {{repository}}
                  zkops backup expire {{repository}} --keep-for 14d --execute
              envFrom:
                - secretRef:
                    name: {{name}}-backup
                    optional: true
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts: {{mounts}}
          volumes: {{volumes}}
