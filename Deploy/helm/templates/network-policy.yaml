{{- if .Values.networkPolicy.enabled -}}
{{- $selector := include "jobboard.selector" (list . "") -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "jobboard.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ $selector }}
  policyTypes: [Ingress]
  # A rule with an empty "from" would admit everyone.
  ingress:
    - ports: [{port: 7101, protocol: TCP}, {port: 7101, protocol: UDP}]
      from:
        - podSelector: {matchLabels: {{ $selector }}}
    - ports: [{port: 7201, protocol: TCP}, {port: 7301, protocol: TCP}]
      from:
        - podSelector: {matchLabels: {{ $selector }}}
        {{- range $part := list "backup" "worker" }}
        {{- if (get $.Values $part).enabled }}
        - podSelector: {matchLabels: {{ include "jobboard.selector" (list $ (printf "-%s" $part)) }}}
        {{- end }}
        {{- end }}
        {{- range .Values.networkPolicy.clients }}
        - {{ toJson . }}
        {{- end }}
    {{- with .Values.networkPolicy.monitoring }}
    - ports: [{port: 7301, protocol: TCP}]
      from: {{ toJson . }}
    {{- end }}
{{- end }}
