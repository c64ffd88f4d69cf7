package redact

import (
	"strings"
	"testing"
)

func TestFind(t *testing.T) {
	for _, want := range []string{
		`{ path /health?full=1&access_token=***&key=***}`,
		`misc_path "/bin/check --password=*** --api-key '***' --port 80"`,
		`script "env PGPASSWORD=\"***\" psql"`,
		`script "/usr/bin/mysqladmin -uroot -p*** ping"`,
		`redis-cli -p 6379 -a *** ping`,
		`curl -u ann:*** -H 'Authorization: Bearer ***' -H 'X-Api-Key: ***' https://bob:***@example.com:8443/`,
		`check --password-file=/etc/p --bypass=1 -port 80 http://example.com:80/?monkey=1`,
		`curl -H 'Authorization: ***' -H "PRIVATE-TOKEN: ***" -H 'Cookie: ***' -d '{"user": "ann", "password": "***"}' https://auth:8443/`,
		`script "curl -d '{\"token\":\"***\"}' https://hooks.slack.com/services/*** https://api.telegram.org/bot***"`,
		`check_http -a ann:*** ; ldapsearch -x -w *** ; snmpget -v2c -c *** ; mongosh -p ***`,
		`$AUTH=authentication {`,
	} {
		if got := URL(strings.ReplaceAll(want, "***", "s3:c@r!t")); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestCommand(t *testing.T) {
	if got := Command([]string{"mysql", "-pit's two", "", "--token", "a b", "-v"}); got != "mysql -p***  --token *** -v" {
		t.Errorf("got %s", got)
	}
}

func TestRequest(t *testing.T) {
	for _, want := range []string{"AUTH ***", "USER ann\r\npass ***", "a1 LOGIN ***", "GET / HTTP/1.0\r\nApi-Key: ***", "GET /login HTTP/1.0"} {
		if got := Request(strings.ReplaceAll(want, "***", "two words\r\n")); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
