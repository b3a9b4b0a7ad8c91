package concord;

import static concord.BinderTest.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

class JsonTest {
    private static String anyJson(Random random, int depth) {
        String[] scalars = {"null", "true", "\"é\\n\"", "-7", "1.10", "1234e56", "1E-3", "123456789012345678901234"};
        return switch (depth == 0 ? 3 : random.nextInt(4)) {
            case 0 -> "[" + anyJson(random, depth - 1) + "," + anyJson(random, depth - 1) + ",[]]";
            case 1 -> "{\"a\":" + anyJson(random, depth - 1) + ",\"b\":" + anyJson(random, depth - 1) + ",\"c\":{}}";
            default -> scalars[random.nextInt(scalars.length)];
        };
    }

    @Test
    void anyDocumentKeepsItsTextAndNoPartOfItIsADocument() throws IOException {
        var random = new Random(8);
        for (int i = 0; i < 500; i++) {
            String text = "[" + anyJson(random, 4) + "]";

            assertEquals(text, new String(Json.write(json(text)), UTF_8));
            assertTrue(json(text.substring(0, random.nextInt(text.length()))).isMissingNode(), text);
            assertTrue(json(text + "1").isMissingNode(), text);
        }
    }
}
