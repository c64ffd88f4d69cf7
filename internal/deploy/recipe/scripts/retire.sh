# Stops all that deploy has started, and keeps the data. $engine is the unit of the database, or empty.
: "${engine?}" "${is_director?}" "${is_store?}"

stop() {
    for unit; do
        if systemctl cat "$unit" >/dev/null 2>&1; then systemctl disable --now "$unit"; fi
    done
}

set_aside() { [ ! -e "$1" ] || mv "$1" "$1.removed"; }

stop drover-agent drover-proxy drover-mail drover-backup-copy.timer drover-catch-up.path drover-catch-up.service
[ ! -e /var/lib/drover/deploy/files/etc/msmtprc ] || rm -f /etc/msmtprc
rm -f /etc/cron.d/drover-site /etc/drover/webhooks.conf /etc/drover/mail.conf /etc/drover/absent-*
rm -f /etc/systemd/system/drover-mail.service /etc/systemd/system/drover-backup-copy.* /etc/systemd/system/drover-catch-up.*

[ -z "$engine" ] || stop "$engine"
drover agent --clear

if [ "$is_director" = true ]; then
    drover director --clear
    if drover datapath status >/dev/null 2>&1; then drover datapath unload; fi
    set_aside /etc/keepalived/keepalived.conf
fi
set_aside /etc/drover/drover.conf

if [ -e /root/.ssh/authorized_keys ]; then
    sed -i --follow-symlinks '/ drover-files:/d' /root/.ssh/authorized_keys
fi

if [ "$is_store" = true ]; then
    rm -f /srv/backups/.ssh/authorized_keys # no rotation would reach it
fi

rm -rf /var/lib/drover/deploy /var/lib/drover/deploy-replicated
