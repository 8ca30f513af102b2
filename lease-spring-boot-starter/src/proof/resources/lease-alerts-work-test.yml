# Jobs, streams and listeners. Each case lists all alerts that fire, so it also shows that the others don't.
rule_files:
  - ../../main/resources/io/leasehold/prometheus/lease-alerts.yml
evaluation_interval: 1m
tests:
  - name: A run fails, no instance leads in minutes 21 and 22, and the next leader completes a run in minute 31
    interval: 1m
    input_series:
      - { series: 'lease_job_overdue_seconds{name="orders",task="reports.send",instance="a"}', values: '0+60x20 NaN+0x4 stale' }
      - { series: 'lease_job_overdue_seconds{name="orders",task="reports.send",instance="b"}', values: 'NaN+0x22 1380+60x7 0x20' }
    promql_expr_test:
      - { expr: &firing 'count by (alertname, name, task, stream, instance) (ALERTS{alertstate="firing"})', eval_time: 8m }
      - expr: *firing
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="LeaseJobOverdue",name="orders",task="reports.send"}', value: 1 }
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="LeaseJobOverdue",name="orders",task="reports.send"}', value: 1 }
      - expr: *firing
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="LeaseJobOverdue",name="orders",task="reports.send"}', value: 1 }
      - expr: *firing
        eval_time: 24m
        exp_samples:
          - { labels: '{alertname="LeaseJobOverdue",name="orders",task="reports.send"}', value: 1 }
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="LeaseJobOverdue",name="orders",task="reports.send"}', value: 1 }
      - { expr: *firing, eval_time: 36m }

  - name: A run is eight minutes late, and a standby knows nothing
    interval: 1m
    input_series:
      - { series: 'lease_job_overdue_seconds{name="orders",task="reports.send",instance="a"}', values: '0+60x8 0x12' }
      - { series: 'lease_job_overdue_seconds{name="orders",task="reports.send",instance="b"}', values: 'NaN+0x20' }
    promql_expr_test:
      - { expr: *firing, eval_time: 10m }
      - { expr: *firing, eval_time: 20m }

  - name: Healthy streams break off. One is busy, one has only keep-alives, one has 100 partitions, and one has no keep-alives
    interval: 1m
    input_series:
      - { series: 'lease_stream_failures_total{name="orders",stream="busy",instance="a"}', values: '0+2x60' }
      - { series: 'lease_stream_handled_total{name="orders",stream="busy",instance="a"}', values: '0+100x60' }
      - { series: 'lease_stream_readings{name="orders",stream="busy",instance="a"}', values: '1x60' }
      - { series: 'lease_stream_failures_total{name="orders",stream="quiet",instance="a"}', values: '0x4 1x4 2x4 3x4 4x4 5x4 6x4 7x4 8x20' }
      - { series: 'lease_stream_handled_total{name="orders",stream="quiet",instance="a"}', values: '0x60' }
      - { series: 'lease_stream_readings{name="orders",stream="quiet",instance="a"}', values: '1x60' }
      - { series: 'lease_stream_silence_seconds{name="orders",stream="quiet",instance="a"}', values: '10x60' }
      - { series: 'lease_stream_failures_total{name="orders",stream="partitioned",instance="a"}', values: '0+10x60' }
      - { series: 'lease_stream_handled_total{name="orders",stream="partitioned",instance="a"}', values: '0x60' }
      - { series: 'lease_stream_readings{name="orders",stream="partitioned",instance="a"}', values: '100x60' }
      - { series: 'lease_stream_silence_seconds{name="orders",stream="partitioned",instance="a"}', values: '10x60' }
      - { series: 'lease_stream_failing{name="orders",stream="partitioned",instance="a"}', values: '1x60' }
      - { series: 'lease_stream_failures_total{name="orders",stream="mute",instance="a"}', values: '0x19 1x40' }
      - { series: 'lease_stream_handled_total{name="orders",stream="mute",instance="a"}', values: '0x60' }
      - { series: 'lease_stream_readings{name="orders",stream="mute",instance="a"}', values: '1x60' }
      - { series: 'lease_stream_silence_seconds{name="orders",stream="mute",instance="a"}', values: '0+60x60' }
      - { series: 'lease_stream_failing{name="orders",stream="mute",instance="a"}', values: '0x19 1 0x39' }
    promql_expr_test:
      - { expr: *firing, eval_time: 20m }
      - { expr: *firing, eval_time: 30m }
      - { expr: *firing, eval_time: 35m }
      - { expr: *firing, eval_time: 60m }

  - name: The source of a quiet stream is away for three minutes
    interval: 1m
    input_series:
      - { series: 'lease_stream_failures_total{name="orders",stream="feed",instance="a"}', values: '0x9 10 20 30x40' }
      - { series: 'lease_stream_handled_total{name="orders",stream="feed",instance="a"}', values: '0x50' }
      - { series: 'lease_stream_readings{name="orders",stream="feed",instance="a"}', values: '1x9 0x2 1x40' }
      - { series: 'lease_stream_silence_seconds{name="orders",stream="feed",instance="a"}', values: '10x9 60 120 180 10x40' }
    promql_expr_test:
      - { expr: *firing, eval_time: 14m }
      - { expr: *firing, eval_time: 25m }
      - { expr: *firing, eval_time: 30m }

  - name: An event fails on each instance in turn, and is handled in minute 31
    interval: 1m
    input_series:
      - { series: 'lease_stream_failures_total{name="orders",stream="feed",instance="a"}', values: '0+5x30 150x20' }
      - { series: 'lease_stream_handled_total{name="orders",stream="feed",instance="a"}', values: '7x30 8+1x20' }
      - { series: 'lease_stream_readings{name="orders",stream="feed",instance="a"}', values: '0x30 1x20' }
      - { series: 'lease_stream_failures_total{name="orders",stream="feed",instance="b"}', values: '0+5x30 150x20' }
      - { series: 'lease_stream_handled_total{name="orders",stream="feed",instance="b"}', values: '0x51' }
      - { series: 'lease_stream_readings{name="orders",stream="feed",instance="b"}', values: '0x51' }
    promql_expr_test:
      - { expr: *firing, eval_time: 6m }
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="LeaseStreamFails",name="orders",stream="feed"}', value: 1 }
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="LeaseStreamFails",name="orders",stream="feed"}', value: 1 }
      - { expr: *firing, eval_time: 32m }

  - name: An event fails every five minutes. The lease moves in minute 15, and the event is handled in minute 30
    interval: 1m
    input_series:
      - { series: 'lease_stream_failures_total{name="orders",stream="feed",instance="a"}', values: '10x4 11x4 12x30' }
      - { series: 'lease_stream_failing{name="orders",stream="feed",instance="a"}', values: '1x14 0x25' }
      - { series: 'lease_stream_silence_seconds{name="orders",stream="feed",instance="a"}', values: '0+60x4 0+60x4 0+60x4 NaN+0x25' }
      - { series: 'lease_stream_failures_total{name="orders",stream="feed",instance="b"}', values: '5x14 6x4 7x4 8x15' }
      - { series: 'lease_stream_failing{name="orders",stream="feed",instance="b"}', values: '0x14 1x14 0x10' }
      - { series: 'lease_stream_silence_seconds{name="orders",stream="feed",instance="b"}', values: 'NaN+0x14 0+60x4 0+60x4 0+60x4 1x10' }
    promql_expr_test:
      - { expr: *firing, eval_time: 6m }
      - expr: *firing
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="LeaseStreamFails",name="orders",stream="feed"}', value: 1 }
      - expr: *firing
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="LeaseStreamFails",name="orders",stream="feed"}', value: 1 }
      - expr: *firing
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="LeaseStreamFails",name="orders",stream="feed"}', value: 1 }
      - { expr: *firing, eval_time: 33m }

  - name: The source accepts connections and never answers, so each leader gives up after five silence timeouts
    interval: 1m
    input_series:
      - { series: 'lease_stream_failures_total{name="orders",stream="feed",instance="a"}', values: '0x4 1x4 2x4 3x4 4x4 5x25' }
      - { series: 'lease_stream_handled_total{name="orders",stream="feed",instance="a"}', values: '0x50' }
      - { series: 'lease_stream_readings{name="orders",stream="feed",instance="a"}', values: '1x24 0x25' }
      - { series: 'lease_stream_silence_seconds{name="orders",stream="feed",instance="a"}', values: '0+60x24 NaN+0x25' }
      - { series: 'lease_stream_failures_total{name="orders",stream="feed",instance="b"}', values: '0x29 1x4 2x4 3x4 4x5' }
      - { series: 'lease_stream_handled_total{name="orders",stream="feed",instance="b"}', values: '0x50' }
      - { series: 'lease_stream_readings{name="orders",stream="feed",instance="b"}', values: '0x24 1x25' }
      - { series: 'lease_stream_silence_seconds{name="orders",stream="feed",instance="b"}', values: 'NaN+0x24 0+60x25' }
    promql_expr_test:
      - { expr: *firing, eval_time: 10m }
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="LeaseStreamFails",name="orders",stream="feed"}', value: 1 }
      - expr: *firing
        eval_time: 27m
        exp_samples:
          - { labels: '{alertname="LeaseStreamFails",name="orders",stream="feed"}', value: 1 }
      - expr: *firing
        eval_time: 38m
        exp_samples:
          - { labels: '{alertname="LeaseStreamFails",name="orders",stream="feed"}', value: 1 }
      - expr: *firing
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="LeaseStreamFails",name="orders",stream="feed"}', value: 1 }

  - name: An event hangs on one partition until minute 30, while the other partitions go on
    interval: 1m
    input_series:
      - { series: 'lease_stream_failures_total{name="orders",stream="feed",instance="a"}', values: '0x40' }
      - { series: 'lease_stream_handled_total{name="orders",stream="feed",instance="a"}', values: '0+100x40' }
      - { series: 'lease_stream_readings{name="orders",stream="feed",instance="a"}', values: '4x40' }
      - { series: 'lease_stream_silence_seconds{name="orders",stream="feed",instance="a"}', values: '0+60x29 1x10' }
      - { series: 'lease_stream_failing{name="orders",stream="feed",instance="a"}', values: '0x4 1x24 0x10' }
    promql_expr_test:
      - { expr: *firing, eval_time: 10m }
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="LeaseStreamFails",name="orders",stream="feed"}', value: 1 }
      - { expr: *firing, eval_time: 31m }

  - name: A listener fails soon after each restart, until minute 12
    interval: 1m
    input_series:
      - { series: 'lease_role{name="orders",instance="a"}', values: '1x20' }
      - { series: 'lease_listeners_stopped{name="orders",instance="a"}', values: '1 1 0 1 1 0 1 1 0 1 1 1 0x8' }
      - { series: 'lease_listeners_start_failures_total{name="orders",instance="a"}', values: '0+4x12 48x7' }
    promql_expr_test:
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="LeaseListenersStopped",name="orders",instance="a"}', value: 1 }
      - { expr: *firing, eval_time: 16m }

  - name: A position is given up on a in minute 70, and on b before its first scrape. Later, some scrapes of b fail
    interval: 1m
    input_series:
      - { series: 'lease_stream_positions_forgotten_total{name="orders",stream="feed",instance="a"}', values: '0x69 1x150' }
      - { series: 'lease_stream_positions_forgotten_total{name="orders",stream="feed",instance="b"}', values: '_x80 1x59 stale _x9 1x70' }
      - { series: 'lease_stream_positions_forgotten_total{name="orders",stream="feed",instance="c"}', values: '0x220' }
    promql_expr_test:
      - { expr: *firing, eval_time: 69m }
      - expr: *firing
        eval_time: 70m
        exp_samples:
          - { labels: '{alertname="LeaseStreamPositionForgotten",name="orders",stream="feed",instance="a"}', value: 1 }
      - expr: *firing
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="LeaseStreamPositionForgotten",name="orders",stream="feed",instance="a"}', value: 1 }
          - { labels: '{alertname="LeaseStreamPositionForgotten",name="orders",stream="feed",instance="b"}', value: 1 }
      - expr: *firing
        eval_time: 135m
        exp_samples:
          - { labels: '{alertname="LeaseStreamPositionForgotten",name="orders",stream="feed",instance="b"}', value: 1 }
      - { expr: *firing, eval_time: 155m }
      - { expr: *firing, eval_time: 205m }

  - name: A stream keeps failing on partition 5, whose work begins again each time
    interval: 1m
    input_series:
      - { series: 'lease_partitions_problem{name="feeds",instance="a",partition="5",kind="work_fails"}', values: '1 stale _ 1 stale' }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="LeasePartitionHasProblem",name="feeds",instance="a"}', value: 1 }
      - { expr: *firing, eval_time: 15m }
