# Creates the folder that gets an existing site's files. It needs stock.sh.
: "${folder?}"

# Sync would bring the package's page to the site, where it would hide index.php.
for file in /var/www/html/index.html /var/www/html/index.nginx-debian.html; do
    if is_stock_page "$file"; then rm "$file"; fi
done

[ ! -d /var/www/html ] || rmdir --ignore-fail-on-non-empty /var/www/html
mkdir -p "$folder"
