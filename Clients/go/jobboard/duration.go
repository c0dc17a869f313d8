package jobboard

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"
)

var (
	unitLengths = [...]float64{604_800_000, 86_400_000, 3_600_000, 60_000, 1000, 1}
	// In each form, the nth group is the amount of the nth unit.
	durationForms = sync.OnceValue(func() (forms []*regexp.Regexp) {
		for _, form := range []string{
			`(?:# *(?:w|wk|weeks?) *)?(?:# *(?:d|days?) *)?(?:# *(?:h|hrs?|hours?) *)?(?:# *(?:m|mins?|minutes?) *)?` +
				`(?:# *(?:s|secs?|seconds?) *)?(?:# *(?:ms|msec|milliseconds?) *)?`,
			`()()()()#`,
			`()()([0-9]+):([0-5]?[0-9]):([0-5]?[0-9](?:\.[0-9]+)?)`,
			`p(?:#w)?(?:#d)?(?:t(?:#h)?(?:#m)?(?:#s)?)?`,
		} {
			forms = append(forms, regexp.MustCompile("^"+strings.ReplaceAll(form, "#", `([0-9]+(?:\.[0-9]+)?|\.[0-9]+)`)+"$"))
		}
		return forms
	})
)

// ParseDuration reads a duration as the command line and the other libraries do: "90", "5 min", "7d", "PT5M" or "1:30:00".
// It rounds to milliseconds.
func ParseDuration(text string) (time.Duration, error) {
	refuse := func(reason string) (time.Duration, error) {
		return 0, invalid("%q is not a duration: %s", text, reason)
	}
	plain := strings.Join(strings.Fields(text), " ")
	lowered := strings.ToLower(plain)
	var amounts []string
	for _, form := range durationForms() {
		if match := form.FindStringSubmatch(lowered); match != nil {
			amounts = match[1:]
			break
		}
	}
	if strings.Join(amounts, "") == "" || strings.HasSuffix(lowered, "t") {
		return refuse("write it like 500ms, 5m, 1h30m, 1:30:00 or 7d; months, years and 1:30 are ambiguous")
	}
	if unit := strings.TrimLeft(plain, "0123456789. ") + " "; unit[0] == 'M' && !unicode.IsLetter(rune(unit[1])) {
		return refuse("M could mean months, so write m for minutes")
	}
	var exact, rounded float64
	for i, amount := range amounts {
		// An empty amount gives 0, and a huge one infinity.
		number, _ := strconv.ParseFloat(amount, 64)
		exact += number * unitLengths[i]
		rounded += math.Round(number * unitLengths[i])
	}
	switch {
	case exact > 3_155_760_000_000:
		return refuse("the limit is 100 years")
	case rounded == 0 && exact > 0:
		return refuse("it would be rounded to 0 ms")
	}
	return Milliseconds(rounded).Duration(), nil
}
