package jobboard

import (
	"strings"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

// sentAs has a step for each letter. It leaves out those in upper case, as a node does if the cache seems to have them.
func sentAs(uuid, letters string) *claimedJob {
	job := &claimedJob{JobInfo{UUID: uuid}, &stepChanges{Count: len(letters)}}
	for offset, letter := range strings.ToLower(letters) {
		check := checkMask - uint64(letter)*uint64(offset+1)
		job.Changes.Sum = (job.Changes.Sum + check) & checkMask
		if letter == rune(letters[offset]) {
			job.Steps = append(job.Steps, StepInfo{Name: string(letter), Value: []byte("1"), Child: &JobLink{}})
			job.Changes.Offsets, job.Changes.Checks = append(job.Changes.Offsets, offset), append(job.Changes.Checks, check)
		}
	}
	return job
}

func completed(t *testing.T, cache *stepCache, job *claimedJob) (names string) {
	steps, isWhole := cache.complete(job)
	if !isWhole {
		return "miss"
	}
	for i, step := range job.Steps {
		expect.Equal(t, steps[i].Name, step.Name)
		names += step.Name
	}
	return names
}

func TestTheCacheHoldsOnlyIfAllStepsAreThereAndTheirChecksAddUp(t *testing.T) {
	for letters, want := range map[string]string{
		"ABC": "abc", "AxCd": "axcd", "AB": "ab", "": "", "xy": "xy", "AXC": "miss", "ABCD": "miss", "ABCDe": "miss",
	} {
		cache := newStepCache(maxCachedBytes)
		completed(t, cache, sentAs("job", "abc"))
		expect.Equal(t, completed(t, cache, sentAs("other", "ABC")), "miss")
		expect.Equal(t, completed(t, cache, sentAs("job", letters)), want)
	}
}

func TestTheCacheDropsWhatWasUsedLeastRecently(t *testing.T) {
	cache := newStepCache(5 * stepBytes)
	for _, each := range [][3]string{
		{"1", "ab", "ab"}, {"2", "ab", "ab"}, {"1", "AB", "ab"}, {"3", "ab", "ab"}, {"large", "abcde", "abcde"},
		{"large", "ABCDE", "miss"}, {"2", "AB", "miss"}, {"1", "AB", "ab"}, {"3", "AB", "ab"},
	} {
		expect.Equal(t, completed(t, cache, sentAs(each[0], each[1])), each[2])
	}
}

func TestRunsCannotChangeEachOthersSteps(t *testing.T) {
	cache := newStepCache(maxCachedBytes)
	first, second := sentAs("job", "ab"), sentAs("job", "Ax")
	steps, _ := cache.complete(first)
	first.Steps[0].Name, first.Steps[0].Value[0], first.Steps[0].Child.UUID = "z", '2', "z"
	cache.complete(second)
	expect.Equal(t, second.Steps[0], sentAs("job", "a").Steps[0])
	expect.Equal(t, steps[1].Name, "b")
}
