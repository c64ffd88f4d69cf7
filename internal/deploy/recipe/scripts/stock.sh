# is_stock_page FILE succeeds if the file is the welcome page of Debian's Apache or nginx.
is_stock_page() {
    cmp -s "$1" /usr/share/apache2/default-site/index.html ||
        cmp -s "$1" /usr/share/nginx/html/index.html
}

# stock_links prints the links that enable Debian's own site, unless the owner has edited that site.
stock_links() {
    for link in /etc/apache2/sites-enabled/000-default.conf /etc/nginx/sites-enabled/default; do
        [ -L $link ] || continue

        if dpkg-query -W -f '${Conffiles}\n' apache2 nginx-common 2>/dev/null | grep -qF " $(md5sum <$link | cut -c 1-32)"; then
            echo $link
        fi
    done
}
