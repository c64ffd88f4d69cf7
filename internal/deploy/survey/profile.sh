# Prints what makes a web server serve as it does, in lines that don't depend on the version of PHP: Apache's modules, and
# the settings and extensions in which PHP differs from Debian's php.ini. The site's own php lines are left out.
{
    find /etc/apache2/mods-enabled/ -mindepth 1 -printf '%f\n' | sed -n '/^php/d; /^remoteip\./d; /^rewrite\./d; s/\(.*\)\.load$/module \1/p'
    for folder in /etc/php/*/apache2 /etc/php/*/fpm; do
        version=$(basename "$(dirname "$folder")")
        [ -e "/usr/lib/php/$version/sapi/${folder##*/}" ] || continue
        grep -vxFf "/usr/lib/php/$version/php.ini-production" "$folder/php.ini" || true
        grep -h --exclude='*drover-site.ini' '' "$folder"/conf.d/*.ini || true
    done | sed -n '/^opcache.jit=/d; s/^\s*\([A-Za-z][^= ]*\)\s*=\s*/\1=/p'
} 2>/dev/null | sort -u
