package jobboard

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

var (
	sampleTexts   = []string{"", "a", "<&>", `"\`, "{", "\n\x00\x7f", "é😀", "\u2028", "\ufffd", `\ufffd`, "\xff"}
	sampleNumbers = []int64{0, 1, -1, 1<<31 - 1}
)

// fill sets about half of the fields, so that it also covers those that are added later.
func fill(v reflect.Value, random *rand.Rand) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(sampleTexts[random.IntN(len(sampleTexts))])
	case reflect.Int, reflect.Int64:
		v.SetInt(sampleNumbers[random.IntN(len(sampleNumbers))])
	case reflect.Bool:
		v.SetBool(random.IntN(2) == 0)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), random)
	case reflect.Slice:
		count := random.IntN(3)
		v.Set(reflect.MakeSlice(v.Type(), count, count))
		for i := range count {
			fill(v.Index(i), random)
		}
	default:
		for i := range v.NumField() {
			if v.Type().Field(i).Name != "OnTrash" && random.IntN(2) == 0 {
				fill(v.Field(i), random)
			}
		}
	}
}

func TestJobsAreWrittenAsEncodingJSONWould(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	refused := 0
	const count = 2000
	for range count {
		var job NewJob
		fill(reflect.ValueOf(&job.fields).Elem(), random)
		job.hasTrace = true
		want := jsontext.Must(&job.fields)
		body, err := postBody([]NewJob{job}, []Posted{{}}, "b", "")
		expect.Equal(t, err == nil, jsontext.KeepsText(&job.fields, want))
		if err != nil {
			refused++
			continue
		}
		expect.Equal(t, string(body), `{"action":"post","board":"b","job":`+string(want)+"}")
		alone, _ := job.MarshalJSON()
		expect.Equal(t, string(alone), string(want))
	}
	expect.Equal(t, refused > count/10 && refused < count*9/10, true)
}
