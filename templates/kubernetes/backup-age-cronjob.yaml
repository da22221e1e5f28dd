# Fails if the backups of {{name}} are more than two hours behind the ensemble; alert on failed jobs.
# Set the image to your build of the zkops Dockerfile (see "zkops help install").
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{name}}-age
  labels:
    app.kubernetes.io/name: zkops
    app.kubernetes.io/instance: {{name}}
spec:
  schedule: 20 * * * *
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
            - name: check
              image: zkops:local
              command: [/bin/sh, -ec]
              args:
                - |
                  zkops health check --connect {{connect}} {{repository}} --only backup-age --warn backup-age=2h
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
