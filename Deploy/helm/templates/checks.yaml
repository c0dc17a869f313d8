{{- /* Refuses combinations of values. values.schema.json checks each value alone. */ -}}
{{- $values := .Values -}}
{{- if not (regexMatch "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$" .Release.Namespace) -}}
{{- fail "the namespace must have 1 to 63 lower-case letters, digits and inner hyphens" -}}
{{- end -}}
{{- if and $values.nodeIds (ne (len $values.nodeIds) (int $values.size)) -}}
{{- fail (printf "nodeIds has %d ids, but size is %d; give one id for each pod" (len $values.nodeIds) (int $values.size)) -}}
{{- end -}}

{{- $settings := $values.settings -}}
{{- if lt (int64 (dig "election_timeout_ms" 500 $settings)) (mul 4 (dig "heartbeat_ms" 50 $settings)) -}}
{{- fail "settings.election_timeout_ms (default 500) must be at least four times settings.heartbeat_ms (default 50)" -}}
{{- end -}}
{{- range $key := list "journal_bytes" "finished_bytes" "memory_bytes" "backlog_bytes" -}}
{{- $bytes := int64 (dig $key 0 $settings) -}}
{{- $least := ternary 67108864 1048576 (has $key (list "memory_bytes" "backlog_bytes")) -}}
{{- if and (hasKey $settings $key) (lt $bytes $least) (or $bytes (eq $key "memory_bytes")) -}}
{{- fail (printf "settings.%s must be at least %d" $key $least) -}}
{{- end -}}
{{- end -}}
{{- if and (not (int64 (dig "journal_bytes" 1 $settings))) (int64 (dig "finished_bytes" 0 $settings)) -}}
{{- fail "settings.finished_bytes must be 0 if settings.journal_bytes is" -}}
{{- end -}}
{{- if not (or (dig "limits" "memory" "" $values.resources) $settings.memory_bytes) -}}
{{- fail "set resources.limits.memory or settings.memory_bytes, or a node takes 40 % of its machine's memory" -}}
{{- end -}}

{{- $secrets := list (include "jobboard.secret" .) -}}
{{- range $part, $role := dict "podMonitor" "read" "backup" "admin" "worker" "work" -}}
{{- $options := get $values $part -}}
{{- if and $options.enabled (not $options.tokenSecret) -}}
{{- fail (printf "%s.tokenSecret must name a Secret whose key 'token' has a token with the role %s" $part $role) -}}
{{- end -}}
{{- if and $options.enabled (has $options.tokenSecret $secrets) -}}
{{- fail (printf "%s.tokenSecret must be a Secret of its own, but %s has another use" $part $options.tokenSecret) -}}
{{- end -}}
{{- if $options.enabled }}{{ $secrets = append $secrets $options.tokenSecret }}{{ end -}}
{{- end -}}

{{- with $values.certManager -}}
{{- if and (not .enabled) (or .issuerRef .ownCA) -}}
{{- fail "certManager.issuerRef and certManager.ownCA need certManager.enabled" -}}
{{- end -}}
{{- if and .issuerRef (not .issuerRef.name) -}}
{{- fail "certManager.issuerRef needs a name" -}}
{{- end -}}
{{- $name := include "jobboard.name" $ -}}
{{- if and .enabled (has $values.secret (list (printf "%s-tls" $name) (printf "%s-ca" $name))) -}}
{{- fail (printf "secret can't be %s, which cert-manager writes" $values.secret) -}}
{{- end -}}
{{- end -}}

{{- if and $values.networkPolicy.enabled $values.podMonitor.enabled (not $values.networkPolicy.monitoring) -}}
{{- fail "networkPolicy.monitoring must select Prometheus's pods, since podMonitor is enabled" -}}
{{- end -}}

{{- with $values.worker -}}
{{- if and .enabled (eq (empty .run) (empty .command)) -}}
{{- fail "set either worker.run (a program for each job) or worker.command (your own worker)" -}}
{{- end -}}
{{- if and .enabled .command (not .image) -}}
{{- fail "worker.command needs worker.image" -}}
{{- end -}}
{{- range .env -}}
{{- if regexMatch "^JOBBOARD_(NODES|URL|TLS_CA|TOKEN_FILE|WHO|WORK_DRAIN)$" .name -}}
{{- fail (printf "worker.env can't have %s, which the chart sets" .name) -}}
{{- end -}}
{{- end -}}
{{- if hasKey (.podLabels | default dict) "app.kubernetes.io/name" -}}
{{- fail "worker.podLabels can't have app.kubernetes.io/name, which the chart sets" -}}
{{- end -}}
{{- range .volumes -}}
{{- if has .name (list "client" "tmp") -}}
{{- fail (printf "worker.volumes can't have the name %s, which the chart uses" .name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
