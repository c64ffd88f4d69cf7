# Succeeds if this server has a certificate. One that deploy has made must cover the names in the arguments.
cd /etc/drover
[ -s site.pem ]
[ -s site.key ]

# The owner's own certificate stays.
openssl x509 -in site.pem -noout -subject | grep -q drover-deploy || exit 0

for name; do
    openssl x509 -in site.pem -noout -checkhost "$name" | grep -q 'does match'
done
