# The members of {{name}}. Deploy changes with: kubectl apply -f .
# For the first start only, run kubectl apply -f bootstrap -f . and, when all pods are ready, kubectl delete -f bootstrap.
# To add or remove members, do not just apply this file: follow the steps that "zkops config generate" prints.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{name}}
  labels:
    app.kubernetes.io/name: zookeeper
    app.kubernetes.io/instance: {{name}}
spec:
  serviceName: {{name}}-headless
  replicas: {{replicas}}
  # Start all pods together, so that no member waits for another after a full outage.
  podManagementPolicy: Parallel
  # An updated pod must be ready for this long before the next one is updated.
  minReadySeconds: 15
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: zookeeper
      app.kubernetes.io/instance: {{name}}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: zookeeper
        app.kubernetes.io/instance: {{name}}
      annotations:
        zkops/configuration: {{sum}}
    spec:
      terminationGracePeriodSeconds: 60
      # This makes the pause container process 1. The JVM would not reap orphans, such as those of a killed "kubectl exec".
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          # Two members on one host would fail together.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: zookeeper
                  app.kubernetes.io/instance: {{name}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: zookeeper
              app.kubernetes.io/instance: {{name}}
      containers:
        - name: zookeeper
          image: {{image}}
          command: [/bin/sh, /zkops/start.sh]
          args: [/docker-entrypoint.sh, zkServer.sh, start-foreground]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_IDS
              value: "{{ids}}"
            - name: INITIALIZE
              valueFrom:
                configMapKeyRef:
                  name: {{name}}-first-start
                  key: initialize
                  optional: true
            - name: ZOOCFGDIR
              value: {{confDir}}
            - name: ZOO_CONF_DIR
              value: {{confDir}}
            - name: ZOO_DATA_DIR
              value: {{dataDir}}
            - name: ZOO_DATA_LOG_DIR
              value: {{logDir}}
          ports:
{{ports}}
          # Loading a large tree is slow, and the port opens only afterwards.
          startupProbe:
            exec:
              command: [/bin/bash, /zkops/probe.sh, live]
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: {{startChecks}}
          # Any response counts as live, so members are not restarted for lack of a leader.
          livenessProbe:
            exec:
              command: [/bin/bash, /zkops/probe.sh, live]
            periodSeconds: 15
            timeoutSeconds: 5
            failureThreshold: 6
          # A member without a leader receives no clients.
          readinessProbe:
            exec:
              command: [/bin/bash, /zkops/probe.sh, ready]
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            requests:
              cpu: "{{cores}}"
              memory: {{memoryMib}}Mi
            # This covers the heap, direct buffers and JVM overhead.
            limits:
              memory: {{memoryMib}}Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: files
              mountPath: /zkops
              readOnly: true
{{mounts}}
      volumes:
        - name: files
          configMap:
            name: {{name}}
  volumeClaimTemplates:
{{claims}}
