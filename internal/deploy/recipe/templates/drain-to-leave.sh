said=$(drover agent drain 2>&1) && exit
case $said in
*'no director asks'*) exit 0 ;; # it has failed to join
*'still has open connections'*) # for 15 minutes, a director counts those too that the server has reset
    open=$(ss -Htn state established state syn-recv{{range $i, $vip := .VIPs}}{{if $i}} or{{end}} src {{$vip}}{{end}}{{if .VIP6.IsValid}} or src '[{{.VIP6}}]'{{end}})
    [ -n "$open" ] || exit 0
esac
echo "$said"
exit 1
