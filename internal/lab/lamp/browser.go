package lamp

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/netip"
	"net/url"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// The site's virtual hosts. Only a lab with WordPress has the blog.
const (
	Shop    = "http://shop.example.test"
	Uploads = "http://uploads.example.test"
	Blog    = "http://blog.example.test"
)

// A Browser visits the site from the client. It keeps cookies, follows no redirect, and opens a
// connection for each request.
type Browser struct{ client *http.Client }

// A Page is the site's answer.
type Page struct {
	Status int
	Server string // that ran PHP for it
	Header http.Header
	Body   string
}

// Browser returns a Browser that connects to the VIP.
func (s Site) Browser() Browser { return s.BrowserAt(s.Topology.VIP(lab.V4)) }

// BrowserAt returns a Browser that connects to address, whatever the host in the URL.
func (s Site) BrowserAt(address netip.Addr) Browser {
	dial := func(ctx context.Context, network, target string) (c net.Conn, err error) {
		_, port, _ := net.SplitHostPort(target) // net/http always sets one
		err = s.Do(lab.Client, func() (err error) {
			c, err = new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(address.String(), port))
			return err
		})
		return c, err
	}

	jar, _ := cookiejar.New(nil) // it never fails
	return Browser{&http.Client{
		Jar:           jar,
		Timeout:       timeout,
		Transport:     &http.Transport{DialContext: dial, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Trust makes b verify HTTPS servers by these roots alone. Call it before the first request.
func (b Browser) Trust(roots *x509.CertPool) {
	b.client.Transport.(*http.Transport).TLSClientConfig = &tls.Config{RootCAs: roots}
}

// Send makes a request. A status of 400 or more is an error, and comes with its page.
func (b Browser) Send(ctx context.Context, method, url, contentType, body string) (Page, error) {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return Page{}, err
	}

	if contentType != "" {
		request.Header.Set("Content-Type", contentType)
	}

	response, err := b.client.Do(request)
	if err != nil {
		return Page{}, err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusBadRequest {
		err = fmt.Errorf("%s %s: %s", method, url, response.Status)
	}

	return Page{response.StatusCode, response.Header.Get("X-Server"), response.Header, string(text)}, err
}

// Get loads a page.
func (b Browser) Get(ctx context.Context, url string) (Page, error) {
	return b.Send(ctx, http.MethodGet, url, "", "")
}

// Post sends a form.
func (b Browser) Post(ctx context.Context, url string, form url.Values) (Page, error) {
	return b.Send(ctx, http.MethodPost, url, "application/x-www-form-urlencoded", form.Encode())
}

var filledField = lazy.Compile(`name="(\w+)" value="(\w*)"`)

// Form returns the page's prefilled form fields. If several have the same name, the last wins.
func (p Page) Form() url.Values {
	form := url.Values{}
	for _, field := range filledField.FindAllStringSubmatch(p.Body, -1) {
		form.Set(field[1], field[2])
	}
	return form
}

// Register creates an account and logs in.
func (b Browser) Register(ctx context.Context, name string) error {
	page, err := b.Get(ctx, Shop+"/login")
	if err != nil {
		return err
	}

	_, err = b.Post(ctx, Shop+"/login", url.Values{
		"csrf":     page.Form()["csrf"],
		"name":     {name},
		"password": {rand.Text()},
		"register": {""},
	})

	return err
}
