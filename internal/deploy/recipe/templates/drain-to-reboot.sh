said=$(drover agent drain 2>&1) && exit
echo "${said%%; the request stands*}"
# A WebSocket or a download may never end, and a pool may have only this server.
echo "$said" | grep -qE "still has open connections|can't spare this server"
