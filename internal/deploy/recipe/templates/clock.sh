ours=$(date +%s)
if [ "$theirs" -ge $((ours - 3)) ] && [ "$theirs" -le $((ours + 2)) ]; then exit; fi
echo "Its clock differs from that of {{.Self.Name}}. Let both reach a time server, on UDP port 123."
exit 1
