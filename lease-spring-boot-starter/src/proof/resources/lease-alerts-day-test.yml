# Apart from the other cases, because evaluating whole days at their interval is slow.
rule_files:
  - ../../main/resources/io/leasehold/prometheus/lease-alerts.yml
evaluation_interval: 30m
tests:
  - name: All instances are gone for a day
    interval: 1m
    input_series:
      - { series: 'lease_role{name="orders",instance="a"}', values: '1x9 stale' }
      - { series: 'lease_role{name="orders",instance="b"}', values: '0x9 stale' }
      - { series: 'lease_standby{name="orders",instance="b"}', values: '1x9 stale' }
      - { series: 'lease_ttl_seconds{name="orders",instance="a"}', values: '30x9 stale' }
      - { series: 'lease_ttl_seconds{name="orders",instance="b"}', values: '30x9 stale' }
    promql_expr_test:
      - expr: &firing 'count by (alertname, namespace, name, instance) (ALERTS{alertstate="firing"})'
        eval_time: 23h
        exp_samples:
          - { labels: '{alertname="LeaseHasNoLeader",name="orders"}', value: 1 }
      - { expr: *firing, eval_time: 25h }

  - name: Two standbys are gone after three hours. The target of one stays, and that of the other is removed
    interval: 5m
    input_series:
      - { series: 'lease_standby{job="static",name="orders",instance="a"}', values: '0x2100' }
      - { series: 'lease_standby{job="static",name="orders",instance="b"}', values: '1x35 stale' }
      - { series: 'lease_role{job="static",name="orders",instance="a"}', values: '1x2100' }
      - { series: 'lease_role{job="static",name="orders",instance="b"}', values: '0x35 stale' }
      - { series: 'up{job="static",instance="b"}', values: '1x35 0x2064' }
      - { series: 'lease_standby{job="pods",name="orders",instance="a"}', values: '0x2100' }
      - { series: 'lease_standby{job="pods",name="orders",instance="b"}', values: '1x35 stale' }
      - { series: 'lease_role{job="pods",name="orders",instance="a"}', values: '1x2100' }
      - { series: 'lease_role{job="pods",name="orders",instance="b"}', values: '0x35 stale' }
    promql_expr_test:
      - expr: &by_job 'count by (alertname, job) (ALERTS{alertstate="firing"})'
        eval_time: 7d
        exp_samples:
          - { labels: '{alertname="LeaseHasNoStandby",job="static"}', value: 1 }
          - { labels: '{alertname="LeaseHasNoStandby",job="pods"}', value: 1 }
      - expr: *by_job
        eval_time: 7d4h
        exp_samples:
          - { labels: '{alertname="LeaseHasNoStandby",job="static"}', value: 1 }

  - name: The standby returns after a day
    interval: 5m
    input_series:
      - { series: 'lease_standby{name="orders",instance="a"}', values: '0x400' }
      - { series: 'lease_standby{name="orders",instance="b"}', values: '1x35 stale _x287 1x76' }
      - { series: 'lease_role{name="orders",instance="a"}', values: '1x400' }
      - { series: 'lease_role{name="orders",instance="b"}', values: '0x35 stale _x287 0x76' }
    promql_expr_test:
      - expr: *firing
        eval_time: 26h
        exp_samples:
          - { labels: '{alertname="LeaseHasNoStandby",name="orders"}', value: 1 }
      - { expr: *firing, eval_time: 27h }
