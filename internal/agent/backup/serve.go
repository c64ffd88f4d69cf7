package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/served"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
)

// pruneRequest is the form in which a server sends its catalog.Retention to the store.
const pruneRequest = "full-%d-for-%d-doubtful-%t-dry-%t"

type pruneAnswer struct {
	Pruned *Pruned `json:"pruned"`
	Error  string  `json:"error,omitempty"`
}

// Serve serves the repository in a folder of this machine to the SFTP client on conn.
func Serve(ctx context.Context, folder string, conn io.ReadWriteCloser) error {
	f, err := served.Open(folder)
	if err != nil {
		return err
	}
	defer f.Close()

	return f.Serve(conn, func(request string) []byte {
		var answer pruneAnswer
		var keep catalog.Retention
		var dry bool
		_, err := fmt.Sscanf(request, pruneRequest, &keep.Full, &keep.For, &keep.Doubtful, &dry)
		if err == nil {
			answer.Pruned, err = pruneAppendOnly(ctx, f, folder, keep, dry)
		}
		if err != nil {
			answer.Error = err.Error()
		}

		text, _ := json.Marshal(answer) // only strings and numbers
		return text
	})
}

// openLocal opens a repository on the store's machine.
func openLocal(ctx context.Context, folder string, keep catalog.Retention) (*Site, error) {
	return Open(ctx, Config{Repository: store.Config{Path: folder}, Keep: keep}, filepath.Join(folder, store.Private))
}

// pruneAtStore has the store prune an append-only repository. For any other, it returns nil and no error.
func (s *Site) pruneAtStore(ctx context.Context, dry bool) (*Pruned, error) {
	if s.Repository.Scheme == "s3" {
		return nil, nil
	}

	if _, err := s.repo.GetSmall(ctx, served.PolicyName); err == nil {
		return nil, fmt.Errorf("%s should be append-only, but this login can change all of it: reach it through drover backup serve", s.Repository)
	}

	text, err := s.repo.GetSmall(ctx, served.PruneName+fmt.Sprintf(pruneRequest, s.Keep.Full, s.Keep.For, s.Keep.Doubtful, dry))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil, nil
	}

	var answer pruneAnswer
	if err == nil {
		err = json.Unmarshal(text, &answer)
	}
	if err == nil && answer.Pruned == nil {
		err = fmt.Errorf("on the store's machine: %s", answer.Error)
	}

	return answer.Pruned, err
}
