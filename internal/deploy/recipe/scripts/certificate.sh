# Makes a self-signed certificate.
: "${alt_names?}"

cd /etc/drover
[ -s site.key ] || (umask 077; openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out site.key)
openssl req -x509 -key site.key -days 825 -subj /CN=drover-deploy -addext "subjectAltName=$alt_names" -out site.pem.new

chgrp drover-proxy site.key
chmod 640 site.key
mv site.pem.new site.pem
