package jsontext

import (
	"encoding/json"
	"testing"
)

func TestANumberKeepsItsDigitsInAnyInterface(t *testing.T) {
	type tree struct {
		Children []*tree
		Leaves   map[string][1]any
	}
	var root tree
	err := Decode([]byte(`{"children": [{"leaves": {"a": [9007199254740993]}}]}`), &root)
	if got := root.Children[0].Leaves["a"][0]; err != nil || got != json.Number("9007199254740993") {
		t.Error(got, err)
	}
}

func TestAnObjectEscapesOnlyWhatItMust(t *testing.T) {
	got := Object(nil).String("a", "<\"é\n").String("b", "").Raw("c", nil).Int("d", -1).Array("e", [][]byte{{'1'}, {'2'}}).End()
	if string(got) != `{"a":"<\"é\n","d":-1,"e":[1,2]}` {
		t.Error(string(got))
	}
}
