# Tells apt that Drover is the web server. It needs apt.sh.

# First, so that apt takes it for the package php, in place of Apache's module.
apt_get install --no-remove php-fpm

# Packages such as wordpress would bring Apache, unless another package provides a web server.
cd "$(mktemp -d)"
mkdir -p root/DEBIAN
cat >root/DEBIAN/control <<END
Package: drover-httpd
Version: 1
Architecture: all
Maintainer: The Drover authors <drover@localhost>
Provides: httpd, httpd-cgi
Description: marks drover-proxy as this machine's web server
END

dpkg-deb --root-owner-group --build root httpd.deb
when_unlocked dpkg --install httpd.deb
rm -r root httpd.deb
rmdir "$PWD"
