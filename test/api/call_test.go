package api_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

// call asks the director, with headers given as name and value. Whatever a test is about, no answer
// may be a 5xx, show a secret, or differ from the description.
func (s *site) call(who account, name string, in any, headers ...string) (status int, body string) {
	s.t.Helper()

	o := s.operations[name]
	request := s.newRequest(o, in)
	for ; len(headers) > 0; headers = headers[2:] {
		request.Header.Set(headers[0], headers[1])
	}

	response, err := s.client(who).Do(request)
	if err != nil {
		s.t.Fatalf("%s %.80v: %v", name, in, err)
	}
	defer response.Body.Close()

	media, _, _ := strings.Cut(response.Header.Get("Content-Type"), ";")
	status = response.StatusCode
	body = s.readAnswer(response.Body, media)

	var e control.Error
	switch invalid := s.validate(o, status, media, body); {
	case invalid != nil:
		s.t.Errorf("%s: the answer is not as described: %v", name, invalid)
	case strings.Contains(body, "SECRET"):
		s.t.Errorf("%s shows a secret: %s", name, body)
	case status >= 500, status != 200 && (json.Unmarshal([]byte(body), &e) != nil || e.Message == "" || e.Code == "internal"):
		s.t.Errorf("%s %.80v: %d %.300s", name, in, status, body)
	}

	return status, body
}

func (s *site) newRequest(o *operation, in any) *http.Request {
	var body bytes.Buffer
	query := url.Values{}
	fields, _ := in.(object)
	if o.RequestBody == nil {
		for name, value := range fields {
			list, ok := value.([]any)
			if !ok {
				list = []any{value}
			}

			for _, item := range list {
				query.Add(name, fmt.Sprint(item))
			}
		}
	} else {
		must.NoError(s.t, json.NewEncoder(&body).Encode(in))
	}

	request, err := http.NewRequestWithContext(s.t.Context(), strings.ToUpper(o.method), "http://director"+o.path+"?"+query.Encode(), &body)
	must.NoError(s.t, err)
	return request
}

// readAnswer reads a body, or a stream up to its first event.
func (s *site) readAnswer(r io.Reader, media string) string {
	var text strings.Builder
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadString('\n')
		text.WriteString(line)
		if err == io.EOF || media == "text/event-stream" && strings.HasPrefix(line, "data:") {
			return text.String()
		}
		must.NoError(s.t, err)
	}
}

// get is a call that must succeed.
func get[Out any](s *site, who account, name string, in any, headers ...string) (out Out) {
	s.t.Helper()

	status, body := s.call(who, name, in, headers...)
	if status != 200 {
		s.t.Fatalf("%s: %d %s", name, status, body)
	}

	must.NoError(s.t, json.Unmarshal([]byte(body), &out))
	return out
}
