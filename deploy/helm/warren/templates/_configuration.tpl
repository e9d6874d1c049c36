{{- /* The configuration file of the nodes. All keys: docs/configuration.md */ -}}
{{- define "warren.configuration" -}}
# The first administrator. The passwords are in files of secrets, which are mounted beside this file.
default_user = {{ include "warren.quoted" .Values.auth.username }}
default_pass = $(<default-password)
warren.cluster.secret = $(<cluster-secret)
{{- if include "warren.acceptedKey" . }}
warren.cluster.accepted_secret = $(<accepted-secret)
{{- end }}
# The first pod of the set creates the cluster when all pods have answered that they are empty.
cluster_formation.peer_discovery_backend = k8s
warren.cluster.listener = 25672
cluster_partition_handling = {{ .Values.clustering.partitionHandling }}
{{- if gt (int .Values.clustering.timeoutFactor) 1 }}
warren.cluster.timeout_factor = {{ .Values.clustering.timeoutFactor }}
{{- end }}
queue_leader_locator = balanced
{{- /* Without toJson, a large number would get an exponent. */}}
vm_memory_high_watermark.{{ .Values.memoryHighWatermark.type }} = {{ toJson .Values.memoryHighWatermark.value | trimAll "\"" }}
{{- $disk := toJson .Values.diskFreeLimit | trimAll "\"" }}
disk_free_limit.{{ regexMatch "^[0-9]{0,3}([.][0-9]*)?$" $disk | ternary "relative" "absolute" }} = {{ $disk }}
{{- if .Values.auth.tls.enabled }}
listeners.ssl.default = 5671
ssl_options.certfile = /etc/warren/tls/tls.crt
ssl_options.keyfile = /etc/warren/tls/tls.key
ssl_options.cacertfile = /etc/warren/tls/ca.crt
{{- if .Values.auth.tls.failIfNoPeerCert }}
ssl_options.verify = verify_peer
ssl_options.fail_if_no_peer_cert = true
{{- end }}
{{- if .Values.auth.tls.only }}
listeners.tcp = none
management.ssl.port = 15671
management.ssl.certfile = /etc/warren/tls/tls.crt
management.ssl.keyfile = /etc/warren/tls/tls.key
{{- end }}
{{- end }}
{{- if .Values.stream.enabled }}
warren.plugins.rabbitmq_stream = true
warren.plugins.rabbitmq_stream_management = true
{{- if .Values.auth.tls.enabled }}
stream.listeners.ssl.default = 5551
{{- end }}
{{- if .Values.auth.tls.only }}
stream.listeners.tcp = none
{{- end }}
{{- if .Values.stream.advertisedHost }}
stream.advertised_port = {{ .Values.service.ports.stream }}
stream.advertised_tls_port = {{ .Values.service.ports.streamTls }}
{{- end }}
{{- end }}
{{- if or .Values.stomp.enabled .Values.webStomp.enabled }}
warren.plugins.rabbitmq_stomp = true
{{- if .Values.auth.tls.enabled }}
stomp.listeners.ssl.default = 61614
{{- end }}
{{- if .Values.auth.tls.only }}
stomp.listeners.tcp = none
{{- end }}
{{- end }}
{{- if or .Values.mqtt.enabled .Values.webMqtt.enabled }}
warren.plugins.rabbitmq_mqtt = true
mqtt.durable_queue_type = {{ .Values.mqtt.durableQueueType }}
{{- if .Values.auth.tls.enabled }}
mqtt.listeners.ssl.default = 8883
{{- end }}
{{- if .Values.auth.tls.only }}
mqtt.listeners.tcp = none
{{- end }}
{{- end }}
{{- range list (dict "name" "web_mqtt" "tlsPort" 15676 "on" .Values.webMqtt.enabled) (dict "name" "web_amqp" "tlsPort" 15677 "on" .Values.webAmqp.enabled) (dict "name" "web_stomp" "tlsPort" 15673 "on" .Values.webStomp.enabled) }}
{{- if .on }}
warren.plugins.rabbitmq_{{ .name }} = true
{{- if $.Values.auth.tls.enabled }}
{{ .name }}.ssl.port = {{ .tlsPort }}
{{ .name }}.ssl.certfile = /etc/warren/tls/tls.crt
{{ .name }}.ssl.keyfile = /etc/warren/tls/tls.key
{{ .name }}.ssl.cacertfile = /etc/warren/tls/ca.crt
{{- if $.Values.auth.tls.failIfNoPeerCert }}
{{ .name }}.ssl.verify = verify_peer
{{ .name }}.ssl.fail_if_no_peer_cert = true
{{- end }}
{{- end }}
{{- if $.Values.auth.tls.only }}
{{ .name }}.tcp.listener = none
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.auth.tls.peerSecret }}
warren.cluster.certfile = /etc/warren/peer-tls/tls.crt
warren.cluster.keyfile = /etc/warren/peer-tls/tls.key
warren.cluster.cacertfile = /etc/warren/peer-tls/ca.crt
{{- if ne .Values.auth.tls.peerMode "require" }}
warren.cluster.tls_mode = {{ .Values.auth.tls.peerMode }}
{{- end }}
{{- end }}
{{- if .Values.standby.firstRole }}
warren.standby.first_role = {{ .Values.standby.firstRole }}
warren.standby.secret_file = /etc/warren/standby/secret
warren.standby.peers = {{ join "," .Values.standby.peers | required "standby.peers is missing: HOST:PORT of the other site" }}
# The administrator keeps the password in the secret of this release.
warren.standby.kept_user = {{ include "warren.quoted" .Values.auth.username }}
{{- end }}
{{- if and .Values.backup.enabled .Values.backup.maxAge }}
warren.backup.max_age = {{ .Values.backup.maxAge }}
{{- end }}
{{- if .Values.loadDefinition.enabled }}
load_definitions = /etc/warren/definitions/load_definition.json
{{- end }}
{{- with .Values.extraConfiguration }}
{{ . }}
{{- end }}
{{- end -}}

{{- /* The open ports of the plugins, as a list in YAML. `value` is the key in service.ports. */ -}}
{{- define "warren.pluginPorts" -}}
{{- $tls := .Values.auth.tls }}
{{- if .Values.stream.enabled }}
{{ if not $tls.only }}- {name: stream, port: 5552, value: stream}{{ end }}
{{ if $tls.enabled }}- {name: streams, port: 5551, value: streamTls}{{ end }}
{{- end }}
{{- if or .Values.stomp.enabled .Values.webStomp.enabled }}
{{ if not $tls.only }}- {name: stomp, port: 61613, value: stomp}{{ end }}
{{ if $tls.enabled }}- {name: stomps, port: 61614, value: stompTls}{{ end }}
{{- end }}
{{- if .Values.webStomp.enabled }}
{{ if not $tls.only }}- {name: web-stomp, port: 15674, value: webStomp}{{ end }}
{{ if $tls.enabled }}- {name: web-stomps, port: 15673, value: webStompTls}{{ end }}
{{- end }}
{{- if or .Values.mqtt.enabled .Values.webMqtt.enabled }}
{{ if not $tls.only }}- {name: mqtt, port: 1883, value: mqtt}{{ end }}
{{ if $tls.enabled }}- {name: mqtts, port: 8883, value: mqttTls}{{ end }}
{{- end }}
{{- if .Values.webMqtt.enabled }}
{{ if not $tls.only }}- {name: web-mqtt, port: 15675, value: webMqtt}{{ end }}
{{ if $tls.enabled }}- {name: web-mqtts, port: 15676, value: webMqttTls}{{ end }}
{{- end }}
{{- if .Values.webAmqp.enabled }}
{{ if not $tls.only }}- {name: web-amqp, port: 15678, value: webAmqp}{{ end }}
{{ if $tls.enabled }}- {name: web-amqps, port: 15677, value: webAmqpTls}{{ end }}
{{- end }}
{{- end -}}

{{- define "warren.configName" -}}
{{ include "warren.fullname" . }}-config-{{ include "warren.configuration" . | sha256sum | trunc 10 }}
{{- end -}}
