package site

import (
	"cmp"
	"errors"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
)

// Mail is the "mail" block: the SMTP server that takes the site's mail.
type Mail struct {
	Host         string
	Port         uint16
	From, User   string
	TLS          bool
	PasswordFile string `json:"-"` // on the administrator's machine
	Password     string `json:"-"`
}

// Domain returns the name to greet the relay with. Some refuse "localhost".
func (m Mail) Domain() string { return m.From[strings.LastIndex(m.From, "@")+1:] }

// SendsMail reports whether the machine uses the relay.
func (s Site) SendsMail(m Machine) bool {
	return s.Mail != nil && (m.Has(Director) || m.Has(Web) && s.App != None)
}

// A Webhook is an "alert_webhook" line.
type Webhook struct {
	Kind  string
	File  string   `json:"-"` // on the administrator's machine
	Words []string `json:"-"` // of that file: the URL, and maybe a secret to sign with
}

var alertKeywords = keyword.Table[Site]{
	keyword.Block("mail", "{ ... }", "a relay for PHP's mail and for alerts. Deploy installs msmtp as sendmail, which has no queue, and refuses addresses with ' or &", mailKeywords,
		func(*Site, *keyword.Line) (*Mail, error) { return &Mail{TLS: true}, nil }, endMail),
	list("alert_mail", "ADDRESS...",
		"who gets alerts by mail. Without a mail block, each director needs a mail server on 127.0.0.1",
		ParseEmail,
		func(s *Site) *[]string { return &s.AlertMail }),
	{
		Name:    "alert_webhook",
		Values:  "generic|dingtalk|wecom|feishu FILE",
		Repeats: true,
		Read:    readWebhook,
		Help:    "sends alerts to the URL in this secret file. A robot's secret for signing follows the URL",
	},
	value("alerts", "incidents|events", "whether mail and web hooks get one message for each incident, or every event",
		OneOf("incidents", "events"), func(s *Site) *string { return &s.Alerts }),
}

var mailKeywords = keyword.Table[Mail]{
	{
		Name:   "relay",
		Values: "HOST [PORT]",
		Help:   "the mail server that takes the site's mail; required. The port defaults to 587",
		Read:   readRelay,
	},
	value("from", "ADDRESS", "the envelope's sender; required", ParseEmail, func(m *Mail) *string { return &m.From }),
	freeText(value("user", "NAME", "the login at the relay", parseLogin, func(m *Mail) *string { return &m.User })),
	value("password_file", "FILE", "a secret file with the user's password", ParsePath, func(m *Mail) *string {
		return &m.PasswordFile
	}),
	keyword.Switch("tls", "TLS on port 465, and STARTTLS on others, with a verified certificate; default: on", func(m *Mail) *bool {
		return &m.TLS
	}),
}

func readRelay(m *Mail, l *keyword.Line) (err error) {
	words := l.Statement().Values()
	if len(words) == 0 || len(words) > 2 {
		return errors.New("expected HOST [PORT]")
	}

	m.Host, err = parseHost(words[0])
	if err == nil && len(words) == 2 {
		m.Port, err = ParsePort(words[1])
	}

	m.Port = cmp.Or(m.Port, 587)
	return err
}

func endMail(s *Site, m *Mail) error {
	switch {
	case m.Host == "" || m.From == "":
		return errors.New("expected the lines relay and from in it")
	case (m.User == "") != (m.PasswordFile == ""):
		return errors.New("expected both user and password_file, or neither")
	case m.User != "" && !m.TLS:
		return errors.New("a password needs TLS: delete the line tls off")
	}

	s.Mail = m
	return nil
}

func readWebhook(s *Site, l *keyword.Line) error {
	words := l.Statement().Values()
	if len(words) != 2 || strings.Contains(words[0]+words[1], "://") {
		return errors.New("expected a kind, and a file that has the URL, such as: alert_webhook generic hook.secret")
	}

	kind, errKind := OneOf("generic", "dingtalk", "wecom", "feishu")(words[0])
	file, errFile := ParsePath(words[1])
	s.Webhooks = append(s.Webhooks, Webhook{Kind: kind, File: file})

	return cmp.Or(errKind, errFile)
}
