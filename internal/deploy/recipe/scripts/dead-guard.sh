# Fails if the agent of another machine accepts a connection.
: "${name?}" "${address?}" "${destination?}"

if timeout 3 bash -c ': </dev/tcp/$0/7420' "$address" 2>/dev/null; then
    echo "$name is running, but deploy can't log in to take it out in order."
    echo "Shut it down, or make this work: ssh $destination"
    exit 1
fi
