# Fails unless this machine has the time that the machine $model has just had.
: "${model?}" "${theirs?}"

ours=$(date +%s)
if [ "$theirs" -ge $((ours - 3)) ] && [ "$theirs" -le $((ours + 2)) ]; then exit; fi

echo "Its clock differs from that of $model. Let both reach a time server, on UDP port 123."
exit 1
