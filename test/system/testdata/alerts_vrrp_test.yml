# Each cluster is healthy for 5 minutes. Then VRID 51 has two MASTERs on one network for 5 minutes, and then none.
rule_files: [../../../deploy/monitoring/alerts.yml]
tests:
  - name: different names
    interval: 1m
    input_series:
      - {series: 'drover_vrrp_state{state="master",instance="a",exported_instance="VI_MASTER",vrid="51"}', values: '1x5 1x4 0x4'}
      - {series: 'drover_vrrp_address_master{instance="a",exported_instance="VI_MASTER",vrid="51",address="192.0.2.100"}', values: '1x5 1x4 0x4'}
      - {series: 'drover_vrrp_state{state="master",instance="b",exported_instance="VI_BACKUP",vrid="51"}', values: '0x5 1x4 0x4'}
      - {series: 'drover_vrrp_address_master{instance="b",exported_instance="VI_BACKUP",vrid="51",address="192.0.2.100"}', values: '0x5 1x4 0x4'}
    promql_expr_test: &expected
      - {expr: ALERTS, eval_time: 5m}
      - {expr: ALERTS, eval_time: 10m, exp_samples: [{labels: 'ALERTS{alertname="DroverSplitBrain",alertstate="firing",severity="critical",vrid="51"}', value: 1}]}
      - {expr: ALERTS, eval_time: 15m, exp_samples: [{labels: 'ALERTS{alertname="DroverNoMaster",alertstate="firing",severity="critical",vrid="51"}', value: 1}]}
  - name: two clusters with one VRID
    interval: 1m
    input_series:
      - {series: 'drover_vrrp_state{state="master",instance="a",exported_instance="VI_1",vrid="51"}', values: '1x5 1x4 0x4'}
      - {series: 'drover_vrrp_address_master{instance="a",exported_instance="VI_1",vrid="51",address="192.0.2.100"}', values: '1x5 1x4 0x4'}
      - {series: 'drover_vrrp_state{state="master",instance="b",exported_instance="VI_1",vrid="51"}', values: '0x5 1x4 0x4'}
      - {series: 'drover_vrrp_address_master{instance="b",exported_instance="VI_1",vrid="51",address="192.0.2.100"}', values: '0x5 1x4 0x4'}
      - {series: 'drover_vrrp_state{state="master",instance="c",exported_instance="VI_1",vrid="51"}', values: '1x15'}
      - {series: 'drover_vrrp_address_master{instance="c",exported_instance="VI_1",vrid="51",address="198.51.100.100"}', values: '1x15'}
      - {series: 'drover_vrrp_state{state="master",instance="d",exported_instance="VI_1",vrid="51"}', values: '0x15'}
      - {series: 'drover_vrrp_address_master{instance="d",exported_instance="VI_1",vrid="51",address="198.51.100.100"}', values: '0x15'}
    promql_expr_test: *expected
  - name: the MASTER reports no VIPs
    interval: 1m
    input_series:
      - {series: 'drover_vrrp_state{state="master",instance="a",exported_instance="VI_MASTER",vrid="51"}', values: '1x5 1x4 0x4'}
      - {series: 'drover_vrrp_state{state="master",instance="b",exported_instance="VI_BACKUP",vrid="51"}', values: '0x5 1x4 0x4'}
      - {series: 'drover_vrrp_address_master{instance="b",exported_instance="VI_BACKUP",vrid="51",address="192.0.2.100"}', values: '0x5 1x4 0x4'}
    promql_expr_test: *expected
  - name: two networks with one VRID, and no VIPs
    interval: 1m
    input_series:
      - {series: 'drover_vrrp_state{state="master",instance="a",exported_instance="OUT",vrid="51"}', values: '1x5 1x4 0x4'}
      - {series: 'drover_vrrp_state{state="master",instance="b",exported_instance="WAN",vrid="51"}', values: '0x5 1x4 0x4'}
      - {series: 'drover_vrrp_state{state="master",instance="a",exported_instance="IN",vrid="51"}', values: '1x15'}
      - {series: 'drover_vrrp_state{state="master",instance="b",exported_instance="LAN",vrid="51"}', values: '0x15'}
    promql_expr_test: *expected
