# A director goes on counting a connection that the server has reset. So once all have confirmed, the server's own sockets decide.
# A drain that fails holds no repair up: its cause is a long download or a director that is down, and reloads are graceful.
while timeout 3 drover agent drain --keep-roles; [ $? = 124 ]; do
    drover agent status --json | awk '/"heard":/ { n++ } /"drain": / { n-- } END { exit n != 0 }' || continue
    [ -n "$(ss -Htn state established state syn-recv src {{.VIP}}{{if .VIP6.IsValid}} or src '[{{.VIP6}}]'{{end}})" ] || break
done
