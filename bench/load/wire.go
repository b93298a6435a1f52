package main

import "google.golang.org/protobuf/encoding/protowire"

// rangeRequest has the fields of etcdserverpb.RangeRequest that the benchmark uses.
type rangeRequest struct {
	key, end                string
	limit                   int
	revision                int64
	serializable, countOnly bool
}

func appendVarint(buffer []byte, field protowire.Number, value uint64) []byte {
	if value == 0 {
		return buffer
	}
	return protowire.AppendVarint(protowire.AppendTag(buffer, field, protowire.VarintType), value)
}

func appendBytes(buffer []byte, field protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(buffer, field, protowire.BytesType), value)
}

func appendText(buffer []byte, field protowire.Number, value string) []byte {
	return protowire.AppendString(protowire.AppendTag(buffer, field, protowire.BytesType), value)
}

func appendRange(buffer []byte, r rangeRequest) []byte {
	buffer = appendText(buffer, 1, r.key)
	if r.end != "" {
		buffer = appendText(buffer, 2, r.end)
	}
	buffer = appendVarint(buffer, 3, uint64(r.limit))
	buffer = appendVarint(buffer, 4, uint64(r.revision))
	buffer = appendVarint(buffer, 7, protowire.EncodeBool(r.serializable))
	return appendVarint(buffer, 9, protowire.EncodeBool(r.countOnly))
}

func appendPut(buffer []byte, key string, value []byte) []byte {
	return appendBytes(appendText(buffer, 1, key), 2, value)
}

// appendCompareAndPut puts if the key has the given mod revision; 0: if the key does not exist.
func appendCompareAndPut(buffer []byte, key string, revision int64, value []byte) []byte {
	const modTarget = 2
	compare := appendVarint(nil, 2, modTarget)
	compare = appendText(compare, 3, key)
	compare = protowire.AppendVarint(protowire.AppendTag(compare, 6, protowire.VarintType), uint64(revision))
	operation := appendBytes(nil, 2, appendPut(nil, key, value))
	return appendBytes(appendBytes(buffer, 1, compare), 2, operation)
}

// appendUpdate is the transaction of an API server: compare the mod revision, then put, else get. Any revision above 0 passes,
// so that overlapping updates of a key all write.
func appendUpdate(buffer []byte, key string, value []byte) []byte {
	const greater, modTarget = 1, 2
	compare := appendText(appendVarint(appendVarint(nil, 1, greater), 2, modTarget), 3, key)
	compare = protowire.AppendVarint(protowire.AppendTag(compare, 6, protowire.VarintType), 0)
	buffer = appendBytes(appendBytes(buffer, 1, compare), 2, appendBytes(nil, 2, appendPut(nil, key, value)))
	return appendBytes(buffer, 3, appendBytes(nil, 1, appendRange(nil, rangeRequest{key: key})))
}

// visit calls each for the fields of a message until it returns false. Varints are passed as a number, other fields as bytes.
func visit(message []byte, each func(field protowire.Number, number uint64, content []byte) bool) {
	for len(message) > 0 {
		field, kind, length := protowire.ConsumeTag(message)
		if length < 0 {
			return
		}
		message = message[length:]
		var number uint64
		var content []byte
		switch kind {
		case protowire.VarintType:
			number, length = protowire.ConsumeVarint(message)
		case protowire.BytesType:
			content, length = protowire.ConsumeBytes(message)
		default:
			length = protowire.ConsumeFieldValue(field, kind, message)
		}
		if length < 0 || !each(field, number, content) {
			return
		}
		message = message[length:]
	}
}

// revisionOf returns header.revision. The header is field 1 of every answer, and the revision is field 3 of the header.
func revisionOf(message []byte) (revision int64) {
	visit(message, func(field protowire.Number, _ uint64, header []byte) bool {
		if field == 1 {
			visit(header, func(inner protowire.Number, number uint64, _ []byte) bool {
				if inner == 3 {
					revision = int64(number)
				}
				return true
			})
		}
		return false
	})
	return revision
}

// varintOf returns a field of a message, or 0 if it is absent.
func varintOf(message []byte, wanted protowire.Number) (value uint64) {
	visit(message, func(field protowire.Number, number uint64, _ []byte) bool {
		if field == wanted {
			value = number
		}
		return true
	})
	return value
}

func succeeded(message []byte) bool { return varintOf(message, 2) == 1 }

func countOf(message []byte) int64 { return int64(varintOf(message, 4)) }

// lastKeyOf returns the last key of a RangeResponse, and whether more keys follow.
func lastKeyOf(message []byte) (key string, more bool) {
	var pair []byte
	visit(message, func(field protowire.Number, number uint64, content []byte) bool {
		switch field {
		case 2:
			pair = content
		case 3:
			more = number == 1
		}
		return true
	})
	visit(pair, func(field protowire.Number, _ uint64, content []byte) bool {
		key = string(content)
		return field != 1
	})
	return key, more
}
