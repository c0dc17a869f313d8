package jobboard

import (
	"encoding/json"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

const sampleAnswer = `{"outcomes":[{"lost_signals":2},{"error":{"code":"paused","message":"a \"b\""}},{"jobs":[]},` +
	`{"posted":[{"uuid":"u","position":1},{"uuid":"v","duplicate":true,"tags":["]"]}]},` +
	`{"jobs":[{"uuid":"u","board":"b","name":"é\u0041\\","state":"CLAIMED","priority":"LOW","details":{"a\\":["}\\\"",1e99]},` +
	`"book":null,"created_on":"2030-01-02T03:04:05.678Z","last_modified":"2031-01-02T03:04:05Z","position":1,"owner":"o",` +
	`"fence":2,"session":3,"key":"k","group":"g","traceparent":"t","claims":4,"failures":5,"max_failures":6,"lost_claims":7,` +
	`"max_failures_is_default":true,"steps_version":2,"claimed_on":"2032-01-02T03:04:05.006Z",` +
	`"tags":["x","y"],"follow_ups":["f"],"max_lost_claims":0,"steps":[{"name":"s","value":[1]}],"later":{"x":1}},` +
	`{"board":"b","name":"n","state":"COMPLETE","priority":"LOW","owner":"o2","created_on":"2031-01-02T03:04:05Z",` +
	`"last_modified":"2032-01-02T03:04:05.006Z","claimed_on":"2030-01-02T03:04:05.678Z"},{"name":"n","priority":"HIGH"}]}]}`

func TestAnswersAreReadAsEncodingJSONWould(t *testing.T) {
	var want, got exchangeAnswer
	expect.Equal(t, json.Unmarshal([]byte(sampleAnswer), &want), nil)
	r := jsontext.NewReader([]byte(sampleAnswer + "\n"))
	got.read(r)
	expect.Equal(t, r.IsDone(), true)
	expect.Equal(t, got, want)

	got = exchangeAnswer{}
	expect.Equal(t, decodeAnswer([]byte(" "+sampleAnswer), &got), nil)
	expect.Equal(t, got, want)
}

func TestAnAnswerSharesNoMemoryWithItsBody(t *testing.T) {
	for _, space := range []string{"", " "} {
		var want, got exchangeAnswer
		expect.Equal(t, json.Unmarshal([]byte(sampleAnswer), &want), nil)
		body := []byte(space + sampleAnswer)
		expect.Equal(t, decodeAnswer(body, &got), nil)
		clear(body)
		expect.Equal(t, got, want)
	}
}

func TestATruncatedAnswerIsRefused(t *testing.T) {
	for size := range len(sampleAnswer) {
		if decodeAnswer([]byte(sampleAnswer[:size]), &exchangeAnswer{}) == nil {
			t.Fatal(sampleAnswer[:size])
		}
	}
}
