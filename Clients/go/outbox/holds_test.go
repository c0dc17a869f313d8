package outbox

import (
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func TestAHeldRowRestsExactlyAsLongAsItsBlocker(t *testing.T) {
	part := entry{row: row{id: "1"}, form: form{Group: "g"}}
	sum := entry{row: row{id: "2"}, form: form{AfterGroup: "g"}}
	start := time.Unix(0, 0)
	ids := []string{"1", "2"}
	h := holds{}.next("b", ids[:1], start)
	h.refuse(part, jobboard.ErrPaused)

	h = h.next("b", ids, start.Add(restTime/2))
	if _, isHeld := h.blocker(sum); isHeld {
		t.Error("it waits for a row that the pass has not reached")
	}
	h.skip("1")
	if h.hold(sum) != "1" {
		t.Error("it doesn't wait")
	}
	h = h.next("b", ids, start.Add(restTime-1))
	if !h.isResting("1") || !h.isResting("2") {
		t.Error("the rest has ended early")
	}
	if gone := h.next("b", ids[1:], start); gone.isResting("1") {
		t.Error("a deleted row is remembered")
	}
	h = h.next("b", ids, start.Add(restTime))
	if len(h.resting) > 0 {
		t.Error("the rest hasn't ended")
	}
}

func TestARowThatSupersedesWaitsForAnOlderOneWithItsKey(t *testing.T) {
	key := "k"
	version := form{Key: &key, OnConflict: string(jobboard.ConflictSupersede)}
	h := holds{}.next("b", nil, time.Unix(0, 0))
	h.refuse(entry{row: row{id: "1"}, form: version}, jobboard.ErrQuotaExceeded)
	if _, isHeld := h.blocker(entry{row: row{id: "2"}, form: version}); !isHeld {
		t.Error("the older row would supersede the newer one")
	}
}
