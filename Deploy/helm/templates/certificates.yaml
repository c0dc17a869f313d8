{{- if .Values.certManager.enabled -}}
{{- $name := include "jobboard.name" . -}}
{{- $nodes := include "jobboard.nodes" . | fromJsonArray -}}
# One certificate names all nodes. The pods share a template, so each would hold every key anyway, and a Secret for each node
# would restart all pods when the cluster grows.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "jobboard.metadata" (list . "") | nindent 2 }}
spec:
  secretName: {{ $name }}-tls
  issuerRef: {{ .Values.certManager.issuerRef | default (dict "name" (printf "%s-ca" $name) "kind" "Issuer") | toJson }}
  duration: {{ .Values.certManager.duration }}
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  usages: [digital signature, server auth, client auth]
  # A host can be too long for a common name, which has at most 64 characters.
  commonName: jobboard nodes
  uris:
    {{- range $nodes }}
    - jobboard://cluster/{{ include "jobboard.cluster" $ }}/node/{{ .id }}
    {{- end }}
  dnsNames:
    {{- range $nodes }}
    - {{ .host }}
    {{- end }}
    {{- /* localhost is for a forwarded port. */}}
    {{- range append (include "jobboard.hosts" . | fromJsonArray) "localhost" | uniq }}
    - {{ quote . }}
    {{- end }}
{{- if not .Values.certManager.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "jobboard.metadata" (list . "-self-signed") | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "jobboard.metadata" (list . "-ca") | nindent 2 }}
spec:
  secretName: {{ $name }}-ca
  issuerRef: {name: {{ $name }}-self-signed, kind: Issuer}
  isCA: true
  commonName: {{ $name }} authority
  duration: 87600h
  # With a new key, the nodes and their clients would stop trusting each other at a renewal.
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Never}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "jobboard.metadata" (list . "-ca") | nindent 2 }}
spec:
  ca: {secretName: {{ $name }}-ca}
{{- end }}
{{- end }}
