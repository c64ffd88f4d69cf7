# Succeeds if php.sh has nothing to do. It needs stock.sh.
: "${web_server?}"

[ -z "$(stock_links)" ]

ls /usr/lib/php/*/sapi/*
for sapi in /usr/lib/php/*/sapi/*; do
    version=${sapi#/usr/lib/php/}
    cd "/etc/php/${version%%/*}/${sapi##*/}"

    ls -L conf.d/*-drover.ini conf.d/*-mysqlnd.ini conf.d/*-mysqli.ini
    if [ -d pool.d ]; then ls pool.d/00-drover.conf pool.d/zz-drover.conf; fi
done

if [ "$web_server" = apache ]; then
    ls /etc/apache2/mods-enabled/php* || ls /etc/apache2/mods-enabled/proxy_fcgi*
fi
