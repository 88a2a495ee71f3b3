import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.expr;

import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import java.util.List;
import java.util.UUID;
import org.bson.Document;

/** A job under a lease in a document that always exists. With BUG=1 its release does not check the owner. */
public final class Report {
  private Report() {}

  public static void main(String[] args) throws InterruptedException {
    try (var client = MongoClients.create(System.getenv("MONGODB_URI"))) {
      run(client.getDatabase("shop"), UUID.randomUUID().toString());
    }
  }

  private static void run(MongoDatabase db, String me) throws InterruptedException {
    var turns = db.getCollection("turns");
    var named = eq("name", "report");
    var lapsed = expr(Document.parse("{$lt: ['$until', '$$NOW']}"));
    var take = Document.parse("{$set: {by: '" + me + "', until: {$add: ['$$NOW', 10000]}}}");
    long began = System.nanoTime();
    if (turns.updateOne(and(named, lapsed), List.of(take)).getMatchedCount() == 0) {
      return;
    }
    try {
      Thread.sleep(1000);
      if (System.nanoTime() - began < 8_000_000_000L) {
        db.getCollection("reports").updateOne(eq("_id", 1), Updates.inc("pages", 1), new UpdateOptions().upsert(true));
      }
    } finally {
      var mine = System.getenv("BUG") != null ? named : and(named, eq("by", me));
      turns.updateOne(mine, Updates.combine(Updates.unset("by"), Updates.unset("until")));
    }
  }
}
