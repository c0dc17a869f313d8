{{- if .Values.podMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "jobboard.metadata" (list . "") | nindent 2 }}
  labels: {{ toJson .Values.podMonitor.labels }}
spec:
  selector:
    matchLabels: {{ include "jobboard.selector" (list . "") }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.podMonitor.interval }}
      # The nodes say themselves to which cluster they belong.
      honorLabels: true
      scheme: https
      tlsConfig:
        # Prometheus connects to the pod's address, which no certificate names.
        serverName: {{ include "jobboard.service" . }}
        ca:
          secret: {{ include "jobboard.ca" . }}
      authorization:
        credentials: {name: {{ quote .Values.podMonitor.tokenSecret }}, key: token}
      # The alerts need these labels on the series "up" too. Unlike its address, a pod's name outlasts a restart.
      relabelings:
        - {action: replace, targetLabel: job, replacement: jobboard}
        - {action: replace, targetLabel: cluster, replacement: {{ include "jobboard.cluster" . | quote }}}
        - action: replace
          targetLabel: instance
          sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name]
          separator: /
{{- end }}
{{- if .Values.alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "jobboard.metadata" (list . "") | nindent 2 }}
  labels: {{ toJson .Values.alerts.labels }}
spec:
  {{- $rules := .Files.Get "files/alerts.yml" }}
  {{- if not (contains "\ngroups:" $rules) }}
  {{- fail "the chart's files/alerts.yml must be a link to Deploy/alerts.yml; copy the chart with cp -rL or helm package" }}
  {{- end }}
  {{- $rules | trim | nindent 2 }}
{{- end }}
