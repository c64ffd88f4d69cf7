# Each series is healthy for 20 minutes, then broken: its alert must fire only then.
rule_files: [../../../deploy/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="drover"}', values: '1x20 0x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverDirectorDown",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_real_server_weight{rs="a"}', values: '0x20 0x20'}
      - {series: 'drover_real_server_weight{rs="b"}', values: '1x20 0x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverNoServer",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_vrrp_state{state="master",instance="a",exported_instance="VI_1",vrid="51"}', values: '1x20 1x20'}
      - {series: 'drover_vrrp_state{state="master",instance="b",exported_instance="VI_1",vrid="51"}', values: '0x20 1x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverSplitBrain",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_vrrp_state{state="master",instance="a",exported_instance="VI_1",vrid="51"}', values: '1x20 0x20'}
      - {series: 'drover_vrrp_state{state="master",instance="b",exported_instance="VI_1",vrid="51"}', values: '0x20 0x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverNoMaster",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_virtual_server_quorum', values: '1x20 1x20'}
      - {series: 'drover_datapath_attached', values: '1x20 stale'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverDataPathDetached",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_problems{level="critical"}', values: '0x20 1x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverCritical",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_problems{level="warning"}', values: '0x20 1x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverWarning",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_datapath_table_entries', values: '79x20 81x20'}
      - {series: 'drover_datapath_table_capacity', values: '100x20 100x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverTableFilling",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_real_server_up', values: '1x20 0 1 0 1 0 1x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverServerFlapping",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_sync_peer_lag_seconds', values: '1x20 6x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverSyncBehind",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_config_last_reload_successful', values: '1x20 0x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverReloadRefused",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_console_certificate_expiry_timestamp_seconds', values: '1296000x20 1123200x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverCertificateExpires",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_console_login_failures_total', values: '0x20 0+5x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverLoginFailures",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_real_server_override_timestamp_seconds', values: '0x20 -86400x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverOldOverride",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'drover_datapath_packets_total{verdict="drop",reason="device"}', values: '1x20 2+1x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m}
      - {expr: 'count(ALERTS{alertname="DroverDeviceDrops",alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 1}]}
