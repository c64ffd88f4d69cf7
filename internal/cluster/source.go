package cluster

import (
	"context"
	"errors"
)

// A Source supplies sessions to a part that runs whether or not its machine is in a cluster.
type Source struct {
	Folder string
	// Await replaces the function Await, unless it is nil.
	Await func(ctx context.Context, folder string) (*Session, error)
}

// Joined reports whether the machine is a member, even one whose folder is damaged.
func (s Source) Joined() bool {
	_, err := load(s.Folder)
	return !errors.Is(err, ErrNotMember)
}

// While calls run each time the machine has joined a cluster, with a context that ends when it leaves. It returns nil
// when ctx ends, or the first error of Await or run.
func (s Source) While(ctx context.Context, run func(context.Context, *Session) error) error {
	if s.Await == nil {
		s.Await = Await
	}

	for ctx.Err() == nil {
		session, err := s.Await(ctx, s.Folder)
		if err == nil {
			err = session.during(ctx, run)
		}
		if err != nil && ctx.Err() == nil {
			return err
		}
	}

	return nil
}

func (s *Session) during(ctx context.Context, run func(context.Context, *Session) error) error {
	defer s.Close()

	ctx, stop := context.WithCancel(ctx)
	defer stop()

	go func() {
		<-s.Done()
		stop()
	}()

	return run(ctx, s)
}
