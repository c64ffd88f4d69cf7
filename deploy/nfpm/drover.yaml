# The package drover, from the files that deploy/install.sh has put below ./files.
name: drover
arch: ${ARCH}
version: ${VERSION}
section: net
maintainer: The Drover authors <drover@localhost>
description: |-
  Linux Virtual Server cluster in one program
  A layer-4 load balancer with an XDP data plane of its own. It is driven by
  ipvsadm and an unchanged keepalived.conf, and needs no ip_vs module.
license: Apache-2.0
recommends: [drover-ipvsadm]
suggests: [rsync, openssh-server, mariadb-backup]
contents:
  - {src: files, dst: /, type: tree}
  - {dst: /etc/drover, type: dir}
overrides:
  deb:
    scripts:
      postinstall: scripts/postinstall.sh
      preremove: scripts/preremove.sh
      postremove: scripts/postremove.sh
  rpm:
    scripts:
      postinstall: scripts/postinstall.sh
      preremove: scripts/preremove.sh
      postremove: scripts/postremove.sh
