# The package drover, from the files that deploy/install.sh has put below ./files.
name: drover
arch: ${ARCH}
version: ${VERSION}
section: net
priority: optional
maintainer: ${MAINTAINER}
description: |-
  Linux Virtual Server cluster in one program
  A layer-4 load balancer with an XDP data plane of its own. It is driven by
  ipvsadm and an unchanged keepalived.conf, and needs no ip_vs module. A
  layer-7 proxy dispatches HTTP and HTTPS by host, path and cookie.
license: Apache-2.0
contents:
  - {src: files, dst: /, type: tree}
  - {dst: /etc/drover, type: dir}
  - {src: files/usr/share/drover/logrotate/drover-proxy, dst: /etc/logrotate.d/drover-proxy, type: config|noreplace}
  - {src: deploy/nfpm/drover.lintian, dst: /usr/share/lintian/overrides/drover, packager: deb, file_info: {mode: 0644}}
rpm:
  buildhost: localhost # the same for each builder
# Every director may run ip. The recommended packages serve keywords of a keepalived.conf and the tunnels; the suggested ones
# serve file sync, the database, backups, the firewall import and the lab. TestProgramsAreDeclared compares them with the code.
overrides:
  deb:
    depends: [iproute2, mount]
    recommends: [drover-ipvsadm, ca-certificates, kmod, logrotate, nftables]
    suggests: [acl, age, bird2, curl, debootstrap, frr, git, iptables, mariadb-backup, mariadb-client, mariadb-server, mysql-client, mysql-server,
      nginx, openssh-client, openssh-server, rsync, zstd]
    scripts:
      postinstall: deploy/scripts/postinstall.sh
      preremove: deploy/scripts/preremove.sh
      postremove: deploy/scripts/postremove.sh
  rpm:
    depends: [iproute, util-linux]
    recommends: [drover-ipvsadm, ca-certificates, kmod, logrotate, nftables, tar]
    suggests: [acl, age, bird, curl, debootstrap, frr, git, iptables, mariadb-backup, mariadb, mariadb-server, mysql, mysql-server,
      nginx, openssh-clients, openssh-server, rsync, zstd]
    scripts:
      postinstall: deploy/scripts/postinstall.sh
      preremove: deploy/scripts/preremove.sh
      postremove: deploy/scripts/postremove.sh
