package outbox

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// The cluster's limits.
const (
	maxNameBytes    = 255
	maxGroupBytes   = 128
	maxHookBytes    = 256 << 10
	maxTags         = 8
	maxDependencies = 64
	maxDepth        = 128

	// In milliseconds.
	shortestLease   = 100
	longestLease    = 604_800_000
	longestDuration = 3_155_760_000_000
)

var (
	boardName = regexp.MustCompile(`^[\w.-]{1,128}$`)
	tagName   = regexp.MustCompile(`^[\w.:=/-]{1,64}$`)
	plainUUID = regexp.MustCompile(`^([0-9a-f]{32}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$`)
	wordGaps  = strings.NewReplacer("-", "_", " ", "_")
	zoneNames = strings.NewReplacer("UTC", "Z", "GMT", "Z")
)

// form is a job's JSON. A client leaves its checks to the cluster, whose answer would come too late for a transaction. So
// they are repeated here, and must accept every spelling that the cluster accepts.
type form struct {
	Name, Board, UUID, Priority, Group, Traceparent string

	Details       json.RawMessage
	Book          *jobboard.Book
	Tags, After   []string
	Key           *string
	KeyUntil      string `json:"key_until"`
	OnConflict    string `json:"on_conflict"`
	NotBefore     string `json:"not_before"`
	AfterGroup    string `json:"after_group"`
	AfterFailed   string `json:"after_failed"`
	KeyFor        *int64 `json:"key_for_ms"`
	Delay         *int64 `json:"delay_ms"`
	MaxDelay      *int64 `json:"max_delay_ms"`
	ExpiresAfter  *int64 `json:"expires_after_ms"`
	Lease         *int64 `json:"lease_ms"`
	MaxRun        *int64 `json:"max_run_ms"`
	MaxFailures   *int64 `json:"max_failures"`
	MaxLostClaims *int64 `json:"max_lost_claims"`
	OnTrash       *form  `json:"on_trash"`
}

// check says why the cluster would refuse the job that a relay makes of the row, whatever its boards hold.
func (r row) check(now time.Time) error {
	var f form
	var data []byte
	e, err := r.entry(time.Hour)
	if err == nil {
		data, err = e.job.MarshalJSON()
	}
	if err == nil {
		err = json.Unmarshal(data, &f)
	}
	if err != nil {
		return invalid(r.task, err.Error())
	}
	if problem := f.problem(now); problem != "" {
		return invalid(r.task, problem)
	}
	return nil
}

func invalid(name, problem string) error {
	message := fmt.Sprintf("the job %.80q is invalid: %s", name, problem)
	return &jobboard.Error{Code: jobboard.ErrInvalidArgument, Outcome: jobboard.NotApplied, Message: message}
}

// problem is empty if there is none, like the results of the functions that follow.
func (f *form) problem(now time.Time) string {
	return cmp.Or(
		checkText("its name", f.Name, 1, maxNameBytes),
		checkDetails(f.Details),
		demand(f.Board == "" || boardName.MatchString(f.Board), "Board must have up to 128 ASCII letters, digits and ._-"),
		demand(f.UUID == "" || isUUID(f.UUID), "%.80q is not a UUID; for a name of your own, use Key", f.UUID),
		checkWord("WithPriority", f.Priority, "very_high", "high", "normal", "low", "very_low"),
		checkText("Traceparent", f.Traceparent, 0, maxNameBytes),
		demand(f.NotBefore == "" || !parseTime(f.NotBefore).IsZero(), "NotBefore must be in the years 1970 to 9999"),
		demand(f.NotBefore == "" || f.Delay == nil, "it has both Delay and NotBefore"),
		checkRange("Delay", f.Delay, 0, longestDuration, " ms"),
		checkRange("ExpiresAfter", f.ExpiresAfter, 1, longestDuration, " ms"),
		checkRange("Lease", f.Lease, shortestLease, longestLease, " ms"),
		checkRange("MaxRun", f.MaxRun, 1, longestDuration, " ms"),
		checkRange("MaxFailures", f.MaxFailures, 0, math.MaxUint32, ""),
		checkRange("MaxLostClaims", f.MaxLostClaims, 0, math.MaxUint32, ""),
		f.checkBook(), f.checkTags(), f.checkKey(now), f.checkDependencies(), f.OnTrash.checkHook(now),
	)
}

func (f *form) checkBook() string {
	if f.Book == nil {
		return ""
	}
	return cmp.Or(demand(isUUID(f.Book.UUID), "its book needs a UUID"), checkText("a book's name", f.Book.Name, 0, maxNameBytes))
}

func (f *form) checkTags() string {
	if len(f.Tags) > maxTags {
		return fmt.Sprintf("it may have at most %d tags", maxTags)
	}
	for i, tag := range f.Tags {
		if !tagName.MatchString(tag) {
			return fmt.Sprintf("a tag must have 1 to 64 ASCII letters, digits and ._:=/-; got %.80q", tag)
		}
		if slices.Contains(f.Tags[:i], tag) {
			return fmt.Sprintf("it has the tag %q twice", tag)
		}
	}
	return ""
}

func (f *form) checkKey(now time.Time) string {
	rule := cmp.Or(word(f.OnConflict), "same")
	end := cmp.Or(word(f.KeyUntil), "ended")
	problem := cmp.Or(
		checkWord("OnConflict", f.OnConflict, "same", "refuse", "replace", "extend_delay", "supersede"),
		checkRange("MaxDelay", f.MaxDelay, 0, longestDuration, " ms"),
		demand(f.MaxDelay == nil || f.Key != nil && (rule == "replace" || rule == "extend_delay"),
			"MaxDelay needs a Key with ConflictReplace or ConflictExtendDelay"),
	)
	if f.Key == nil {
		return cmp.Or(problem, demand(rule == "same" && end == "ended" && f.KeyFor == nil, "it has options of a key, but no Key"))
	}
	return cmp.Or(
		problem,
		checkText("Key", *f.Key, 1, maxNameBytes),
		checkRange("KeyFor", f.KeyFor, 1, longestDuration, " ms"),
		demand(end == "ended" || end == "claimed" || parseTime(f.KeyUntil).After(now), "KeyUntil must be between now and 9999"),
		demand(f.KeyUntil == "" || f.KeyFor == nil, "it has both KeyUntil and KeyFor"),
	)
}

func (f *form) checkDependencies() string {
	return cmp.Or(
		checkText("Group", f.Group, 0, maxGroupBytes),
		checkText("AfterGroup", f.AfterGroup, 0, maxGroupBytes),
		demand(!strings.Contains(f.Group+f.AfterGroup, "*"), "a group's name must not contain *"),
		demand(f.AfterGroup == "" || f.AfterGroup != f.Group, "it can't wait for its own group"),
		demand(len(f.After) <= maxDependencies, "After may name at most %d jobs; for more, use AfterGroup", maxDependencies),
		demand(!slices.ContainsFunc(f.After, func(id string) bool { return !isUUID(id) }), "After takes only UUIDs"),
		checkWord("AfterFailed", f.AfterFailed, "trash", "run", "wait"),
		demand(f.waits() || cmp.Or(word(f.AfterFailed), "trash") == "trash", "AfterFailed needs After or AfterGroup"),
	)
}

func (f *form) waits() bool { return len(f.After) > 0 || f.AfterGroup != "" }

func (f *form) checkHook(now time.Time) string {
	if f == nil {
		return ""
	}
	texts := f.UUID + f.Board + f.Traceparent + f.KeyUntil + f.OnConflict + f.AfterFailed
	problem := cmp.Or(
		demand(texts == "" && f.Key == nil && !f.waits() && f.OnTrash == nil, "it can't have a UUID, a key or dependencies"),
		demand(len(f.Details) <= maxHookBytes, "its details may have at most %d bytes", maxHookBytes),
		f.problem(now),
	)
	return demand(problem == "", "its OnTrash job: %s", problem)
}

func demand(condition bool, format string, arguments ...any) string {
	if condition {
		return ""
	}
	return fmt.Sprintf(format, arguments...)
}

func checkText(what, text string, lowest, highest int) string {
	isValid := lowest <= len(text) && len(text) <= highest && !strings.ContainsFunc(text, unicode.IsControl)
	return demand(isValid, "%s must have %d to %d bytes without control characters", what, lowest, highest)
}

func checkRange(what string, value *int64, lowest, highest int64, unit string) string {
	isValid := value == nil || lowest <= *value && *value <= highest
	return demand(isValid, "%s must be from %d to %d%s", what, lowest, highest, unit)
}

func checkWord(what, text string, words ...string) string {
	return demand(text == "" || slices.Contains(words, word(text)), "%s doesn't take %.80q", what, text)
}

// word returns the usual spelling of a name such as "Extend-Delay".
func word(text string) string { return wordGaps.Replace(strings.ToLower(strings.TrimSpace(text))) }

func isUUID(text string) bool { return plainUUID.MatchString(bareUUID(text)) }

// bareUUID removes what other programs write around a UUID.
func bareUUID(text string) string {
	text = strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "urn:uuid:")
	if strings.HasPrefix(text, "{") && strings.HasSuffix(text, "}") {
		text = text[1 : len(text)-1]
	}
	return text
}

// parseTime returns the zero time for one that the cluster doesn't take.
func parseTime(text string) time.Time {
	text = zoneNames.Replace(strings.ToUpper(strings.TrimSpace(text)))
	for _, day := range []string{"2006-01-02T", "2006-01-02 "} {
		for _, clock := range []string{"15:04:05", "15:04"} {
			for _, zone := range []string{"Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " Z07"} {
				if t, err := time.Parse(day+clock+zone, text); err == nil && t.Unix() >= 0 {
					return t
				}
			}
		}
	}
	return time.Time{}
}

// checkDetails takes valid JSON.
func checkDetails(data []byte) string {
	depth := 0
	isInString := false
	wantsLowSurrogate := false
	for i := 0; i < len(data); i++ {
		var unit uint64
		switch c := data[i]; {
		case c == '\\':
			i++
			if data[i] == 'u' {
				unit, _ = strconv.ParseUint(string(data[i+1:i+5]), 16, 16)
				i += 4
			}
		case c == '"':
			isInString = !isInString
		case isInString:
		case c == '[' || c == '{':
			depth++
			if depth > maxDepth {
				return fmt.Sprintf("its details may be nested at most %d deep", maxDepth)
			}
		case c == ']' || c == '}':
			depth--
		}
		if wantsLowSurrogate != (unit&0xfc00 == 0xdc00) {
			return "its details have an unpaired surrogate"
		}
		wantsLowSurrogate = unit&0xfc00 == 0xd800
	}
	return ""
}
