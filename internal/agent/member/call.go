package member

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/net/control"
)

// maxAnswer bounds an answer on the cluster port. A welcome has all documents.
const maxAnswer = 192 << 20

// maxSmallAnswer bounds the answers of machines that need not be directors.
const maxSmallAnswer = 4 << 20

// post sends one request to a cluster port. If the machine refuses it, the error is a *control.Error.
func post(ctx context.Context, config *tls.Config, address, path string, in, out any, limit int64) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}

	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+address+path, bytes.NewReader(body))
	if err != nil {
		return err
	}

	transport := &http.Transport{
		TLSClientConfig:     config,
		DisableKeepAlives:   true,
		DisableCompression:  true,
		DialContext:         (&net.Dialer{Timeout: requestTimeout}).DialContext,
		TLSHandshakeTimeout: requestTimeout,
	}

	response, err := transport.RoundTrip(request)
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err
	}
	if err != nil {
		return err
	}
	defer response.Body.Close()

	answer := json.NewDecoder(io.LimitReader(response.Body, limit))
	if response.StatusCode == http.StatusOK {
		return answer.Decode(out)
	}

	var refusal control.Error
	if answer.Decode(&refusal) != nil {
		refusal.Message = response.Status
	}

	return control.Refuse(response.StatusCode, control.OneLine(refusal.Message))
}

// callMember sends a request to another member.
func callMember(ctx context.Context, s *cluster.Session, to cluster.Machine, path string, in, out any) error {
	config, err := s.ClientTLS(to.ID)
	if err == nil {
		err = post(ctx, config, to.Address.String(), path, in, out, maxSmallAnswer)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", to.Name, err)
	}

	return nil
}

// callDirector sends a request to one director after the other, until one has done it. It leaves out this machine.
func callDirector(ctx context.Context, s *cluster.Session, path string, in, out any) error {
	err := errors.New("the cluster has no other director")
	for _, d := range s.Roster().With(cluster.Director) {
		if d.ID == s.Self().ID {
			continue
		}

		err = callMember(ctx, s, d, path, in, out)
		if err == nil {
			break
		}
	}

	return err
}
