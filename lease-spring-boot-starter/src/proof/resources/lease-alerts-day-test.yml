# Apart from the other cases, because evaluating a whole day at their interval is slow.
rule_files:
  - ../../main/resources/io/leasehold/prometheus/lease-alerts.yml
evaluation_interval: 10m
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
