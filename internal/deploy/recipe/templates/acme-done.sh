certificates=$(drover proxy certificates --wide --name main)
for name in{{range .Names}} {{q .}}{{end}}; do
    echo "$certificates" | grep -qE "^ *$name +(valid|expiring|overdue|bad chain) .* auto" && continue
    echo "The ACME authority has issued no certificate for $name."
    echo "$certificates" | grep -E "^ *$name .* auto" | tr -s ' ' | fold -s -w 76
    echo "The name must lead to {{.VIP}}, with port 443 open to the Internet."
    exit 1
done
