{{- $name := include "jobboard.name" . -}}
{{- $selector := include "jobboard.selector" (list . "") -}}
{{- $settings := list (include "jobboard.hosts" .) (omit .Values.settings "log_level") -}}
{{- if eq (include "jobboard.listen" .) "::" }}{{ $settings = append $settings "::" }}{{ end -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "jobboard.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $selector }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "jobboard.metadata" (list . "") | nindent 2 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.size }}
  # A new cluster starts only when all its nodes are there.
  podManagementPolicy: Parallel
  # A replaced pod has a new address, which a peer may not learn until its DNS cache expires, commonly after 30 s. Stopping
  # the next pod before then can lose the quorum.
  minReadySeconds: {{ add .Values.dnsCacheSeconds 15 }}
  selector:
    matchLabels: {{ $selector }}
  template:
    metadata:
      labels: {{ $selector }}
      annotations:
        # A digest of the cluster file's keys that are read only at the start. Changing it restarts the nodes.
        jobboard/settings: {{ toJson $settings | sha256sum | trunc 16 | quote }}
        {{- range $key, $value := .Values.podAnnotations }}
        {{ toJson $key }}: {{ toJson $value }}
        {{- end }}
    spec:
      # The longest wait in stop.sh, and 90 s for the node, which waits up to 60 s for its disk.
      terminationGracePeriodSeconds: {{ add .Values.quorumWaitSeconds 90 }}
      {{- include "jobboard.pod" (list . 10001 "") | nindent 6 }}
      {{- include "jobboard.placement" .Values }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- if .Values.onePerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ $selector }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq .Values.zones "required") }}
          labelSelector:
            matchLabels: {{ $selector }}
      containers:
        - name: jobboard
          {{- include "jobboard.container" (list . .Values.image) | nindent 10 }}
          command: [sh, /etc/jobboard-scripts/start.sh]
          args: [serve]
          lifecycle:
            preStop:
              exec:
                command: [timeout, "{{ add .Values.quorumWaitSeconds 5 }}", sh, /etc/jobboard-scripts/stop.sh,
                          {{ $name }}-ready, "{{ int64 .Values.dnsCacheSeconds }}"]
          env:
            - {name: JOBBOARD_CONFIG, value: /etc/jobboard/cluster.json}
            - {name: JOBBOARD_NODE, value: auto}
            - {name: JOBBOARD_DATA, value: /var/lib/jobboard/data}
            - {name: JOBBOARD_LOG_FORMAT, value: json}
            {{- if .Values.upgrade }}
            - {name: JOBBOARD_SERVE_UPGRADE, value: "true"}
            {{- end }}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          ports:
            - {name: peer, containerPort: 7101}
            - {name: peer-udp, containerPort: 7101, protocol: UDP}
            - {name: client, containerPort: 7201}
            - {name: http, containerPort: 7301}
          # The health routes need neither TLS nor a token.
          # /livez also answers while the node reads its log, however long that takes.
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 8
            periodSeconds: 10
            failureThreshold: 12
            terminationGracePeriodSeconds: 90
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            # The same wait for DNS as minReadySeconds, which evictions ignore.
            initialDelaySeconds: {{ add .Values.dnsCacheSeconds 5 }}
            timeoutSeconds: 3
            periodSeconds: 5
          # A node keeps jobs in up to 40 % of the memory limit.
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          # Without subPath, so that changes reach the running node.
          volumeMounts:
            - {name: config, mountPath: /etc/jobboard, readOnly: true}
            - {name: secret, mountPath: /etc/jobboard-secret, readOnly: true}
            - {name: data, mountPath: /var/lib/jobboard}
            - {name: scripts, mountPath: /etc/jobboard-scripts, readOnly: true}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: secret
          # Mode 0440.
          {{- if .Values.certManager.enabled }}
          projected:
            defaultMode: 288
            sources:
              - {{ include "jobboard.caSource" . }}
              - secret: {name: {{ $name }}-tls, items: [{key: tls.crt, path: node.pem}, {key: tls.key, path: node.key}]}
              - secret: {name: {{ include "jobboard.secret" . | quote }}, items: [{key: access.json, path: access.json}]}
          {{- else }}
          secret: {secretName: {{ include "jobboard.secret" . | quote }}, defaultMode: 288}
          {{- end }}
        - name: scripts
          configMap: {name: {{ $name }}-scripts}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        {{- include "jobboard.claim" .Values.storage | nindent 8 }}
