# Installs the shop. Its settings come last, and mark the copy as complete.
: "${writer?}" "${reader?}"

cp -r /usr/share/drover/shop/. /var/www/shop
install -m 640 -g www-data /dev/stdin /var/www/.settings.new <<END
writer = $writer
reader = $reader
password = $(head -c 18 /dev/urandom | base64)
uploads = /uploads
END
mv /var/www/.settings.new /var/www/shop/shop.ini
