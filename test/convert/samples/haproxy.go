package samples

import "strings"

const (
	deny   = "http-request deny "
	acls   = "acl a path /a\nacl b path /b\n"
	server = "\nserver s 127.0.0.1:9001\n"
	unused = "backend unused\n"
)

// HAProxy returns the sample as a file. Its lines end a listen section.
func (s Sample) HAProxy() string {
	return "defaults\nmode http\nlisten web\nbind :8080" + server + s.Lines + "\n"
}

// afterGlobal puts a rule into a backend that follows a global section.
func afterGlobal(global, rule string) string {
	return "default_backend app\nglobal\n" + global + "\nbackend app" + server + rule
}

// HAProxy has the samples for HAProxy.
var HAProxy = []Sample{
	{"quotes and escapes", deny + `if { path \x2f'a' "#" '\x' '$' \# "\$" \" x\ / "/\x62" }# /`, Whole, "/a /b"},
	{"backslash at the end", "acl a path /a /b\\\n" + deny + "if a", Whole, "/a"},
	{"escaped dollar", deny + `if { path_reg a\$ "b\$" }`, Whole, "/b"},
	{"other blanks", deny + "if { path /a\v/b\f}", Whole, "/a /b"},
	{"CR after a blank", deny + "\rif FALSE", Whole, ""},
	{"CR after a word", "\rhttp-request deny\r if FALSE", Whole, Paths},
	{"bad escape", `description \x4`, Invalid, "hex digits"},
	{"NUL", `acl a path /a\x00b`, Doubtful, "hex digits"},
	{"open quote", "description it's", Invalid, "conf:6: a quote is never closed"},
	{"empty word", deny + `"" if FALSE`, Doubtful, "empty word"},
	{"empty last word", deny + `"$EMPTY"`, Whole, Paths},
	{"most words", "acl a path" + strings.Repeat(" /a", 61), Whole, ""},
	{"too many words", "acl a path" + strings.Repeat(" /a", 62), Invalid, "64 words"},
	{"variables", deny + `if { path "$A" "${NONE-/b}${EMPTY-x}" }`, Whole, "/a /b"},
	{"one word", deny + `if { path "${BOTH}" }`, Whole, ""},
	{"list of words", deny + `if { path "${BOTH[*]}" }`, Whole, "/a /b"},
	{"no variable", `acl a path_reg "a$"`, Invalid, "variable's name"},
	{"unset in a guard", deny + `if { path "$NONE" }`, Refused, Paths},
	{"unset in a name", `acl a"$NONE" path /a`, Doubtful, "set $NONE"},
	{"unset in a section", `backend a"$NONE"`, Doubtful, "set $NONE"},
	{"setenv", afterGlobal("setenv A /b", deny+`if { path "$A" }`), Whole, "/b"},
	{"presetenv", afterGlobal("presetenv A /\npresetenv B /b", deny+`if { path "$A" "$B" }`), Whole, "/a /b"},
	{"unsetenv", afterGlobal("unsetenv A", deny+`if { path "${A-/b}" }`), Whole, "/b"},
	{"resetenv", afterGlobal("resetenv A", deny+`if { path "$A" "${BOTH-/b}" }`), Whole, "/a /b"},
	{"conditional block", ".if 1\n" + deny + "\n.endif", Doubtful, "keep one branch"},
	{"upper-case or", acls + deny + "if a OR b", Whole, "/a /b"},
	{"empty alternatives", acls + deny + "unless or a || ! or b or", Whole, "/"},
	{"empty condition", "http-request allow if\n" + deny + "unless", Whole, Paths},
	{"negations", acls + deny + "if !a ! !b", Whole, "/b"},
	{"and", acls + deny + "if a and b", Invalid, `the name "and"`},
	{"open brace", deny + "if { path /a}", Invalid, "expected }"},
	{"late ACL", deny + "if a\n" + acls, Invalid, "no earlier ACL"},
	{"ACL that grows", acls + deny + "if a\nacl a path /b", Whole, "/a /b"},
	{"predefined ACL that grows", deny + "if TRUE\nacl TRUE path /b", Whole, Paths},
	{"predefined ACL that is replaced", "acl TRUE path /b\n" + deny + "if TRUE", Whole, "/b"},
	{"untranslated ACL", acls + deny + "if a HTTP_1.1", Refused, "/a"},
	{"untranslated ACL in unless", acls + deny + "unless a HTTP_1.0", Refused, Paths},
	{"ACL named or", "acl Or path /a", Invalid, "operator"},
	{"ACL of defaults", "default_backend app\ndefaults d\nmode http\nacl a path /a\nbackend app" + server + "acl a path /b\n" + deny + "unless a", Whole, "/ /a"},
	{"ACL only of defaults", "defaults d\nmode http\nacl a path /a\nbackend app\n" + deny + "if a", Invalid, "no earlier ACL"},
	{"list", deny + "unless { path -f list }", Whole, "/ /b"},
	{"flag after a list", deny + "unless { path -f list -i }", Refused, Paths},
	{"no such fetch", deny + "if { req.path /a }", Refused, Paths},
	{"address", deny + "unless { src -m ip 127.0.0.0/8 }", Whole, ""},
	{"address as text", deny + "unless { src -m str 127.0.0.0/8 }", Refused, Paths},
	{"method in lower case", deny + "unless { method get }", Refused, Paths},
	{"pattern after lower", deny + "unless { path,lower /A }", Refused, Paths},
	{"patterns in any case", deny + "if { path,lower -i /A } { path_beg,lower -m beg / }", Whole, "/a"},
	{"converter after _beg", deny + "unless { path_beg,lower / }", Refused, Paths},
	{"lost if", acls + "http-request allow a", Invalid, `conf:8: "http-request allow": expected [if|unless`},
	{"lost if after accept", "tcp-request connection accept FALSE", Refused, Paths},
	{"lost line end", "no option httpclose " + deny, Invalid, "no arguments"},
	{"lost line end after options", "default-server check " + deny, Invalid, "a new line"},
	{"lost line end after a check", "http-check expect status 200 " + deny, Refused, ""},
	{"lost line end after a condition", "stats admin if TRUE " + deny, Invalid, "no earlier ACL"},
	{"lost value", "server t 127.0.0.1:9002 cookie", Refused, ""},
	{"string without a type", "http-request return string a", Refused, Paths},
	{"unknown option", "option logs", Refused, ""},
	{"families", "global\ntune.maxaccept 9\nssl-default-bind-options no-sslv3\nuserlist u\nuser a insecure-password b", Whole, ""},
	{"text after numbers", "id 4;\ntimeout tunnel 1h;\ncapture request header A len 9;\noption redispatch on\nglobal\nspread-checks 5;", Whole, ""},
	{"text after a strict number", "global\nnbthread 1;", Invalid, "<number>"},
	{"bind in a backend", "default_backend app\nbackend app" + server + "bind :8081", Whole, ""},
	{"guard in another section", "userlist u\n" + deny, Invalid, "in a userlist section"},
	{"unknown line in another section", "userlist u\nfronted a", Refused, ""},
	{"connection rule in a backend", unused + "tcp-request connection reject", Invalid, "in a backend section"},
	{"rule in defaults", "defaults\n" + deny, Invalid, "a name"},
	{"shared rules", "defaults d\nmode http\n" + deny + "\nlisten l from d\nbind :8081", Invalid, "can't share"},
	{"logs", "log global\nglobal\nlog stderr local0\nlog-tag global", Whole, ""},
	{"log global in global", "global\nlog global", Invalid, "expected a target"},
	{"words after global", "global daemon", Invalid, "no arguments"},
	{"words after a name", "backend a " + deny, Doubtful, "one name"},
	{"backend twice", "backend web", Invalid, "earlier backend"},
	{"loop", "default_backend web", Invalid, "another backend"},
	{"default_backend of a backend", unused + "default_backend none", Refused, ""},
	{"server twice", "server s 127.0.0.1:9002", Invalid, "earlier server"},
	{"unused lines", unused + acls + deny + "if a" + server, Whole, ""},
	{"unused ACL", "acl a pth /a", Refused, ""},
	{"unused rule", unused + "http-request denny", Refused, ""},
	{"unused server", unused + "server s 127.0.0.1:1 chek", Refused, ""},
	{"unused default_backend", deny + "\ndefault_backend none", Refused, Paths},
	{"denied response", "http-response deny if { status 200 }", Refused, Paths},
	{"edited response", "http-response set-status 201", Refused, ""},
	{"option that denies", "option checkcache", Refused, Paths},
	{"unknown allow", acls + "http-request allow if a HTTP_1.1", Refused, "/a"},
	{"statistics", "stats uri /a\nstats auth a:b", Whole, "/a"},
	{"last monitor-uri", "monitor-uri /a\nmonitor-uri /b\n" + deny, Whole, "/ /a"},
	{"monitor-uri of a backend", "default_backend app\nbackend app\nmonitor-uri /a\n" + deny, Whole, Paths},
	{"changed path", acls + "http-request set-path /b%[path] if a\ndefault_backend app\nbackend app" + server + deny + "if { path /b/a }", Whole, "/a"},
}
