#!/usr/bin/env bash
# cards.sh FOLDER MODEL... -- QEMU [ARG...]: run QEMU with a cable for each MODEL. run.sh calls it in a new network
# namespace, so the cables end with QEMU. FOLDER is for a socket.
#
# Both ends of a cable are in the virtual machine. On cable N, the card cardN has the MAC 02:d0:01:MODEL:N:01. Its peer,
# peerN, is a virtio card with 02:d0:01:MODEL:N:02. The peer sends with offloads, but receives single frames with whole
# checksums, as from a wire.
#
# The virtio port "monitor" is QEMU's monitor. There "set_link cardN off" takes a card's carrier away.
set -euo pipefail
folder=$1
shift

devices=(-chardev "socket,id=monitor,path=$folder/monitor,server=on,wait=off" -mon monitor
  -chardev "socket,id=guest,path=$folder/monitor" -device "virtserialport,chardev=guest,name=monitor")

plug() { # plug NAME DEVICE MAC [QUEUES]: into the current cable. Unlike QEMU's hubs, taps carry GSO packets.
  local name=$1 device=$2 mac=$3 queues=${4:-}
  ip tuntap add "$name" mode tap vnet_hdr ${queues:+multi_queue}
  ip link set "$name" mtu 9100 master "cable$cable" up
  ip link set "$name" type bridge_slave learning off group_fwd_mask 4 # passes LACP
  devices+=(-netdev "tap,id=tap-$name,ifname=$name,script=no,downscript=no${queues:+,queues=$queues}"
    -device "$device,id=$name,netdev=tap-$name,romfile=,mac=$mac")
}

[ ! -d /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6 # the cables send nothing themselves
wire=guest_csum=off,guest_tso4=off,guest_tso6=off,guest_ecn=off,guest_ufo=off,guest_uso4=off,guest_uso6=off
speed=speed=1000,duplex=full # LACP takes no port without a speed

cable=0
while [ "$1" != -- ]; do
  device=$1 queues=''
  case $1 in
    virtio) model=1 device=virtio-net-pci,mq=on,vectors=10,$speed queues=4 ;;
    e1000e) model=2 ;;
    igb) model=3 ;;
    vmxnet3) model=4 ;;
    *) echo "--card $1: want igb, vmxnet3, e1000e or virtio" >&2; exit 1 ;;
  esac
  shift

  cable=$((cable + 1))
  prefix=$(printf '02:d0:01:%02x:%02x' "$model" "$cable")
  ip link add "cable$cable" up type bridge mcast_snooping 0
  plug "card$cable" "$device" "$prefix:01" "$queues"
  plug "peer$cable" "virtio-net-pci,$wire,$speed" "$prefix:02"
done
shift

exec "$@" "${devices[@]}"
