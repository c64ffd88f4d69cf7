# Fails if the machine has a mail server of the owner's.
other=$(dpkg-query -W -f '${db:Status-Status} ${Package} ${Provides}\n' | awk '/^installed .*mail-transport-agent/ && $2 != "msmtp-mta" { print $2 }')
if [ -n "$other" ]; then
    echo "$other sends this machine's mail. Remove that package,"
    echo "or set the relay there and delete the block mail."
    exit 1
fi
