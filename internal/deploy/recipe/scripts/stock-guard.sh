# Fails if this machine's web server is in use. For an existing app, folders-guard.sh looks at the pages. It needs stock.sh.
: "${saved?}" "${app?}" "${hint?}"

# An interrupted run has been here.
[ ! -e "$saved/settings.tar" ] || exit 0

for file in /etc/apache2/sites-enabled/* /etc/nginx/sites-enabled/* /etc/nginx/conf.d/*; do
    case ${file##*/} in
    000-default.conf | default | *drover* | '*') ;;
    *)
        echo "This server has a site already: $file"
        echo "Disable it.$hint"
        exit 1
    esac
done

changed=$(dpkg --verify apache2 nginx-common 2>/dev/null | grep -o '/etc/.*' | head -n 1)
own=
if [ "$app" != existing ]; then
    for file in /var/www/html/*; do
        [ ! -e "$file" ] || is_stock_page "$file" || own=$file
    done
fi

if [ -n "$changed$own" ]; then
    echo "The web server here is in use: see ${changed:-$own}."
    echo "Take a bare machine.$hint"
    exit 1
fi
