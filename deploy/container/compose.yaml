# A director in the host's network. docs/guide/containers.md says how to prepare the host.
services:
  director:
    image: localhost/drover:0.5.0
    pull_policy: never
    restart: unless-stopped
    network_mode: host
    read_only: true
    cap_drop: [ALL]
    cap_add: [NET_ADMIN, NET_RAW, NET_BIND_SERVICE, SYS_ADMIN, SETUID, SETGID, KILL]
    volumes:
      - /etc/keepalived:/etc/keepalived
      - /var/lib/drover:/var/lib/drover
      # The data path lives in these two. It goes on forwarding while the container is replaced.
      - /run/drover:/run/drover
      - /sys/fs/bpf/drover:/run/drover/bpf
    healthcheck:
      test: [CMD, drover, ready]
      interval: 5s
