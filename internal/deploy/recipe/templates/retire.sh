systemctl disable --now drover-agent drover-proxy
{{- if .Self.Has "database"}}
systemctl disable --now {{.Engine}}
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
