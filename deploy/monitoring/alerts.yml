# Alerts for Prometheus. Give each cluster a job of its own whose name begins with "drover".
# Prometheus renames the label "instance" of the VRRP metrics to "exported_instance".
groups:
  - name: drover
    rules:
      - alert: DroverDirectorDown
        expr: up{job=~"drover.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} does not answer. Run "systemctl status drover" there.'
      - alert: DroverNoServer
        expr: max by (job, service) (drover_real_server_weight) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.service }} sends no client to a real server. Run "drover checks".'
      # The next two alerts pair directors by VRID and VIP, because two networks may use one VRID. If a virtual router
      # reports no VIP, as with Drover 0.2.0, they expect as many MASTERs as a director has instances with that VRID.
      - alert: DroverSplitBrain
        expr: |2
            max by (job, vrid) (sum by (job, vrid, address) (drover_vrrp_address_master)) > 1
          or
            sum by (job, vrid) (drover_vrrp_state{state="master"})
              > max by (job, vrid) (count by (job, vrid, instance) (drover_vrrp_state{state="master"}))
            and on (job, vrid) (drover_vrrp_state{state="master"} unless on (job, instance, exported_instance) drover_vrrp_address_master)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Two directors are MASTER of VRID {{ $labels.vrid }}. Check that VRRP gets through.'
      - alert: DroverNoMaster
        expr: |2
            min by (job, vrid) (sum by (job, vrid, address) (drover_vrrp_address_master)) == 0
            unless on (job, vrid) (drover_vrrp_state{state="master"} unless on (job, instance, exported_instance) drover_vrrp_address_master)
          or
            sum by (job, vrid) (drover_vrrp_state{state="master"})
              < max by (job, vrid) (count by (job, vrid, instance) (drover_vrrp_state{state="master"}))
            and on (job, vrid) (drover_vrrp_state{state="master"} unless on (job, instance, exported_instance) drover_vrrp_address_master)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'No director is MASTER of VRID {{ $labels.vrid }}. Run "drover vrrp".'
      - alert: DroverDataPathDetached
        expr: count by (job, instance) (drover_virtual_server_quorum) unless on (job, instance) drover_datapath_attached
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has services but no data path. Run "drover datapath status".'
      - alert: DroverCritical
        expr: max by (job, code) (drover_problems{level="critical"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Clients are affected by {{ $labels.code }}. Run "drover status".'
      - alert: DroverWarning
        expr: max by (job, code) (drover_problems{level="warning"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The cluster is at risk from {{ $labels.code }}. Run "drover status".'
      - alert: DroverTableFilling
        expr: drover_datapath_table_entries / drover_datapath_table_capacity > 0.8
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'The connection table of {{ $labels.instance }} is {{ $value | humanizePercentage }} full. Shorten the timeouts, or load a larger table.'
      - alert: DroverServerFlapping
        expr: changes(drover_real_server_up[30m]) >= 6
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.rs }} keeps failing and returning. Run "drover logs".'
      - alert: DroverSyncBehind
        expr: drover_sync_peer_lag_seconds > 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Connection sync with {{ $labels.peer }} is behind. Run "drover sync".'
      - alert: DroverReloadRefused
        expr: drover_config_last_reload_successful == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} refused its new configuration. Run "drover config check".'
      - alert: DroverCertificateExpires
        expr: drover_console_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The certificate of {{ $labels.instance }} expires within 14 days. Replace it.'
      - alert: DroverLoginFailures
        expr: increase(drover_console_login_failures_total[10m]) > 20
        labels: {severity: warning}
        annotations:
          summary: 'Many logins fail at {{ $labels.instance }}. Read the audit in its console.'
      - alert: DroverOldOverride
        expr: time() - drover_real_server_override_timestamp_seconds > 86400
        labels: {severity: info}
        annotations:
          summary: 'The override of {{ $labels.rs }} is over a day old. End it, or put it into the configuration.'
      - alert: DroverDeviceDrops
        expr: rate(drover_datapath_packets_total{verdict="drop",reason="device"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'A network card on {{ $labels.instance }} drops packets. "drover datapath status" says which, and why.'
