cd {{.This.Home}}
install -m 640 -o www-data -g www-data /dev/stdin ../.settings.new <<END
writer = {{.WriterVIP}}
reader = {{.ReaderVIP}}
database = {{.This.Database}}
user = {{.This.Database}}
password = $(head -c 18 /dev/urandom | od -A n -t x1 | tr -d ' \n')
END
mv -T ../.settings.new database.ini
