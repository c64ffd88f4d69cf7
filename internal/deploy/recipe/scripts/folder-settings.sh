# Writes the database's settings for an app from the owner's folder.
: "${home?}" "${writer?}" "${reader?}" "${database?}"

cd "$home"
install -m 640 -o www-data -g www-data /dev/stdin ../.settings.new <<END
writer = $writer
reader = $reader
database = $database
user = $database
password = $(head -c 18 /dev/urandom | od -A n -t x1 | tr -d ' \n')
END
mv -T ../.settings.new database.ini
