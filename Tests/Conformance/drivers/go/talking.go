package main

// The instructions of generated programs that emit and answer.

import (
	"context"
	"fmt"
	"log/slog"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

var jobLog = slog.New(jobboard.NewLogHandler(nil, nil))

func (s statement) emit(ctx context.Context) error {
	s.note(ctx, "emitted", "")
	err := jobboard.Emit(ctx, s.Topic, s.token(ctx))
	jobLog.InfoContext(ctx, s.token(ctx))
	if err != nil || !s.Progress {
		return err
	}
	return jobboard.ReportProgress(ctx, s.token(ctx))
}

func (s statement) request(ctx context.Context, options []jobboard.WaitOption) (string, error) {
	request, err := jobboard.NextRequest[string](ctx, s.Name, options...)
	if err != nil {
		return "", err
	}
	reply := fmt.Sprintf("%s %d %s", request.Value, request.Number, s.token(ctx))
	s.note(ctx, "answering", reply)
	switch s.Request {
	case "answer":
		err = request.Answer(ctx, reply)
	case "refuse":
		err = request.Refuse(ctx, reply)
	}
	return request.Value, err
}
