# The package drover-ipvsadm: the commands of ipvsadm(8), in the place of the distribution's. They are links to
# /usr/lib/drover/ipvsadm, which the package drover has since 0.4.0.
name: drover-ipvsadm
arch: all
version: ${VERSION}
section: net
priority: optional
maintainer: ${MAINTAINER}
description: |-
  ipvsadm for Drover
  The commands ipvsadm, ipvsadm-save and ipvsadm-restore administer Drover's
  data path. Those of the package ipvsadm stay beside them, as ipvsadm.distrib*.
  While keepalived is not installed, Drover also answers to that name.
license: Apache-2.0
depends: [drover]
contents:
  - {src: files, dst: /, type: tree}
rpm:
  buildhost: localhost # the same for each builder
deb:
  triggers:
    # These run postinstall after a downgrade of drover, and after a removal of keepalived.
    interest_noawait: [/usr/sbin/drover, /usr/sbin/keepalived]
overrides:
  deb:
    scripts:
      preinstall: deploy/scripts/ipvsadm-preinstall.sh
      postinstall: deploy/scripts/ipvsadm-postinstall.sh
      postremove: deploy/scripts/ipvsadm-postremove.sh
  rpm: # which has no diversions
    depends: [drover >= 0.4.0~]
    provides: [ipvsadm]
    conflicts: [ipvsadm]
    scripts:
      postinstall: deploy/scripts/ipvsadm-postinstall.sh
      preremove: deploy/scripts/ipvsadm-preremove.sh
