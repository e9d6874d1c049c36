// Sends long texts as a stream of messages.
#pragma once

#include <grpcpp/support/sync_stream.h>

#include <cstddef>
#include <string>

#include "proto/admin.pb.h"

namespace warren::server {

// Nodes of older versions accept messages of at most 64 KiB.
inline constexpr size_t kPieceBytes = size_t{60} * 1024;

// Writes the text until its end, or until the client has gone.
inline void WritePieces(const std::string& text, grpc::ServerWriter<admin::v1::Piece>* writer) {
  admin::v1::Piece piece;
  for (size_t at = 0; at < text.size(); at += kPieceBytes) {
    piece.set_text(text.substr(at, kPieceBytes));
    if (!writer->Write(piece)) break;
  }
}

}  // namespace warren::server
