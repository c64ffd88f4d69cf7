stop() { for unit; do if systemctl cat $unit >/dev/null 2>&1; then systemctl disable --now $unit; fi; done; }
stop drover-agent drover-proxy drover-mail drover-backup-copy.timer
[ ! -e /var/lib/drover/deploy/files/etc/msmtprc ] || rm -f /etc/msmtprc
rm -f /etc/cron.d/drover-site /etc/drover/webhooks.conf /etc/drover/mail.conf /etc/systemd/system/drover-mail.service \
    /etc/systemd/system/drover-backup-copy.*
{{- if .Self.Has "database"}}
stop {{.Engine}}
{{- end}}
drover agent --clear
{{- if .Self.Has "director"}}
drover director --clear
if drover datapath status >/dev/null 2>&1; then drover datapath unload; fi
{{- end}}
for file in /etc/drover/drover.conf{{if .Self.Has "director"}} /etc/keepalived/keepalived.conf{{end}}; do
    if [ -e $file ]; then mv $file $file.removed; fi
done
if [ -e /root/.ssh/authorized_keys ]; then
    sed -i --follow-symlinks '/ drover-files:/d' /root/.ssh/authorized_keys
fi
{{- if .Self.Has "backup"}}
rm -f /srv/backups/.ssh/authorized_keys # no rotation would reach it
{{- end}}
rm -rf /var/lib/drover/deploy /var/lib/drover/deploy-replicated
