# Sets each version of PHP up, with $ini as its drover.ini, and disables Debian's own site. It needs stock.sh.
: "${web_server?}" "${ini?}"

stock_links | xargs rm -f

for version in $(phpquery -V); do
    cd "/etc/php/$version"
    [ -e mods-available/drover.ini ] || printf '%s\n' "$ini" >mods-available/drover.ini

    if [ -d fpm/pool.d ]; then
        # Enough workers for the requests that wait in a switchover. Without the timeout, a reload cuts requests off.
        [ -e fpm/pool.d/zz-drover.conf ] || printf '[www]\npm.max_children = 40\n' >fpm/pool.d/zz-drover.conf
        printf '[global]\nprocess_control_timeout = 20s\n' >fpm/pool.d/00-drover.conf
    fi
done

phpenmod drover mysqlnd mysqli

if [ "$web_server" = apache ] && [ -z "$(find /etc/apache2/mods-enabled -name 'php*' -o -name 'proxy_fcgi*')" ]; then
    a2enmod -q "php$(phpquery -V | head -n 1)"
fi
