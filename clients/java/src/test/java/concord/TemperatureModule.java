package concord;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.io.IOException;

/** A module of Jackson on the class path, as those for Kotlin and Guava are. */
public final class TemperatureModule extends SimpleModule {
    private static final long serialVersionUID = 1;

    record Temperature(int degrees) { }

    public TemperatureModule() {
        addDeserializer(Temperature.class, new JsonDeserializer<>() {
            @Override
            public Temperature deserialize(JsonParser parser, DeserializationContext context) throws IOException {
                return new Temperature(Integer.parseInt(parser.getText().replace("C", "")));
            }
        });
    }
}
