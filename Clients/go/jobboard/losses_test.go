package jobboard_test

import (
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func TestLossesOfTheArchiveAreReported(t *testing.T) {
	const uuid = "00000000-0000-4000-8000-000000000001"
	const job = `{"uuid":"` + uuid + `","state":"COMPLETE","result":1,"may_be_outdated":true}`
	var logged strings.Builder
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case strings.HasSuffix(r.URL.Path, "/jobs"):
			io.WriteString(w, `{"jobs":[`+job+`],"cursor":null,"lost_ranges":[{"first":16,"last":30}]}`)
		case strings.HasSuffix(r.URL.Path, uuid):
			io.WriteString(w, job)
		default:
			node.ServeHTTP(w, r)
		}
	}), func(config *jobboard.Config) { config.Logger = slog.New(slog.NewTextHandler(&logged, nil)) })

	var lost []jobboard.LostRange
	jobs := collect(client.Jobs(ctx, jobboard.JobQuery{Stored: true, OnLost: func(ranges []jobboard.LostRange) { lost = ranges }}))
	equal(t, lost, []jobboard.LostRange{{First: 16, Last: 30}})
	equal(t, jobs[0].MayBeOutdated, true)
	equal(t, logged.String(), "")

	collect(client.Jobs(ctx, jobboard.JobQuery{Stored: true}))
	equal(t, string(must(client.Result(ctx, uuid))), "1")
	contains(t, logged.String(), "can't be searched", "First:16", "may be outdated")
}
