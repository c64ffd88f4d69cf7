#!/bin/sh
# site.sh drover|keepalived TUNE=VALUE...: build a site, then set one tune after the other and measure after each.
# run.sh starts it in namespaces of its own, or in the virtual machine. The director is here.
set -eu
PATH=$PATH:/host
director=$1
shift
mount -t tmpfs -o mode=755 run /run
[ ! -d /var/lib ] || mount -t tmpfs -o mode=755 state /var/lib

ip netns add proxy
ip link set lo up
ip link add front type veth peer name front netns proxy
ip link add back type veth peer name back netns proxy
ip -batch - <<END
address add 192.0.2.1/24 dev front
address add 192.0.2.100/32 dev front
address add 198.51.100.1/24 dev back
link set front up
link set back up
END
echo 1 >/proc/sys/net/ipv4/ip_forward
ip -n proxy -batch - <<END
link add switch up type bridge
link set back up master switch
link set front up
address add 192.0.2.9/24 dev front
address add 198.51.100.9/24 dev switch
END
ip netns exec proxy sh -c 'for f in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$f; done'
for n in 1 2; do
	ip netns add rs$n
	ip -n proxy link add rs$n up master switch type veth peer name eth0 netns rs$n
	ip netns exec rs$n sh -c 'echo 2 >/proc/sys/net/ipv4/conf/all/arp_announce'
	ip -n rs$n -batch - <<END
link set lo up
link set eth0 up
address add 198.51.100.1$n/24 dev eth0
address add 192.0.2.100/32 dev lo
route add default via 198.51.100.1
route add default via 198.51.100.9 table 9
rule add from 192.0.2.100 table 9
END
done

proxy config >/run/keepalived.conf
if [ "$director" = drover ]; then
	drover datapath load --interface front --interface back >/dev/null
	drover director -l -f /run/keepalived.conf >/run/log 2>&1 &
	ipvsadm='drover ipvsadm'
	tune() { drover tune set "$1" "$2" >/dev/null; }
else
	modprobe ip_vs
	keepalived -n -l -C -f /run/keepalived.conf >/run/log 2>&1 &
	ipvsadm=ipvsadm
	tune() { echo "$2" >"/proc/sys/net/ipv4/vs/$1"; }
fi
daemon=$!
trap 'kill $daemon; wait' EXIT

port=20000
for setting; do
	echo "$director, $setting"
	tune "${setting%=*}" "${setting#*=}"
	proxy $((port += 1000)) "$ipvsadm -Sn"
done
